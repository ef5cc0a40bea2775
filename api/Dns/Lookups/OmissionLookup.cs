using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Finds the instances that an answer about a service leaves out, as far as its reader may see them. Only for people: it allocates.</summary>
internal static class OmissionLookup
{
    /// <summary>Compares what the reader sees with what <see cref="Draws.Wish"/> matches.</summary>
    /// <param name="scope">The scope of the answer.</param>
    /// <param name="question">The question.</param>
    /// <param name="isDenied">True if the DNS token may not ask for this name at all.</param>
    public static AnswerNotes Find(LookupScope scope, Question question, bool isDenied)
    {
        var omitted = new List<Omission>();
        int count = 0;
        if (question.Parts is { Kind: NameKind.Service or NameKind.Connect or NameKind.Ingress or NameKind.ApiGateway }
            && question.IsLocal(scope.Zone))
        {
            Span<char> buffer = stackalloc char[DnsLimits.NameChars];
            string name = question.Text(question.Parts.Subject, buffer).ToString();
            string port = question.Text(question.Parts.Port, buffer).ToString();
            string tag = question.Text(question.Parts.Tag, buffer).ToString();
            HashSet<(string, string)> visible = isDenied ? [] : [.. InstancesOf(scope.Root.OfPeer(question.PeerName()), question.Parts.Kind, name).Instances.Select(KeyOf)];
            StateRoot ofReader = scope.VisibleTo(Authorizer.Everything).OfPeer(question.PeerName());
            foreach (ServiceInstance each in InstancesOf(ofReader, question.Parts.Kind, name).Instances)
            {
                OmissionReason reason =
                    visible.Contains(KeyOf(each)) ? ReasonToOmit(each, tag, scope.Settings.Options.OnlyPassing) : OmissionReason.Hidden;
                if (reason != OmissionReason.Hidden && port.Length > 0 && ServicePort.Find(each.Service.Ports, port) is null)
                    reason = OmissionReason.Port;
                if (reason != OmissionReason.None && ++count <= AnswerNotes.MaxOmitted)
                    omitted.Add(new Omission(each.Node.Name, each.Service.Id, reason, CheckOf(each, reason)));
            }
        }

        return new AnswerNotes(omitted, count, isDenied || scope.Root.Viewer is { HasHidden: true });
    }

    private static OmissionReason ReasonToOmit(ServiceInstance instance, string lowerTag, bool onlyPassing) =>
        lowerTag.Length > 0 && !(instance.Service.Tags ?? []).Select(static tag => tag.ToLowerInvariant()).Contains(lowerTag)
            ? OmissionReason.Tag
        : !instance.NotCritical ? OmissionReason.Critical
        : onlyPassing && !instance.AllPassing ? OmissionReason.Warning
        : OmissionReason.None;

    private static ServiceView InstancesOf(StateRoot root, NameKind kind, string name) => kind switch
    {
        NameKind.Ingress => MeshView.Ingress(root, name).View,
        NameKind.ApiGateway => MeshView.ApiGateways(root, name).View,
        NameKind.Connect => MeshView.Endpoints(root, name).View,
        _ => root.Catalog.Service(name),
    };

    private static (string, string) KeyOf(ServiceInstance instance) => (instance.Node.Name, instance.Service.Id);

    private static string CheckOf(ServiceInstance instance, OmissionReason reason) => reason switch
    {
        OmissionReason.Critical => instance.Checks.First(static check => check.Status == CheckStatus.Critical).Name,
        OmissionReason.Warning => instance.Checks.First(static check => check.Status != CheckStatus.Passing).Name,
        _ => "",
    };
}
