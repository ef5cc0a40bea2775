using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Topics;

/// <summary>What decides about the connections to one service. Immutable.</summary>
/// <param name="Intentions">By precedence.</param>
/// <param name="PeerDomains">The trust domains whose services never count as local ones.</param>
public sealed record InboundIntentions(IReadOnlyList<Intention> Intentions, IReadOnlyList<string> PeerDomains) : IComputed
{
    /// <summary>Returns the trust domains of all peers.</summary>
    public static string[] PeerDomainsOf(StateRoot root) => [.. root.Peerings.All().Select(static peering => peering.Remote.TrustDomain)
        .Where(domain => domain.Length > 0 && domain != root.CertificateAuthority.TrustDomain)];
}

/// <summary>The <see cref="InboundIntentions"/> of a service.</summary>
internal sealed class IntentionsTopic : ComputedTopic
{
    public static readonly IntentionsTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        name.Length > 0 && rights.Caller.Authorizer.Allows(new(AclResource.Intention, AclLevel.Read, name)) ? Authorizer.Everything : null;

    public override IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers)
    {
        var reads = new PlanReads(visible);
        reads.Ask(new SingleEntryRead(ServiceIntentions.Description, name));
        reads.Ask(new SingleEntryRead(ServiceIntentions.Description, ServiceIntentions.Wildcard));
        reads.Ask(TableRead.Peerings);
        reads.Ask(TableRead.Authority);
        answers = reads.Answers;
        return new InboundIntentions(IntentionMatches.OfDestination(visible.ConfigEntries, name), InboundIntentions.PeerDomainsOf(visible));
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        var inbound = (InboundIntentions)row;
        writer.Bytes(CompactJson.BytesOf(json =>
        {
            json.BeginArray();
            foreach (Intention intention in inbound.Intentions)
                intention.Write(json);
            json.EndArray();
        }));
        writer.TextList(inbound.PeerDomains);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => new InboundIntentions(
        ReadJson(ref reader, static json => Intention.ReadAll(new GoJsonReader(json).ReadAny()))
            ?? throw new InvalidDataException("a view lacks its intentions"),
        reader.TextList() ?? []);
}
