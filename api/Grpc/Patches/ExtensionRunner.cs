using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Decides which extensions apply to a proxy, and applies each one whole or not at all (dataplane 10).</summary>
internal static class ExtensionRunner
{
    public static void Apply(EnvoyResources resources, PlanEnvoy envoy, PatchedProxy proxy, Roles roles)
    {
        foreach (EnvoyExtension extension in envoy.Extensions.Where(each => each.Name != Lambda.Name && KindOf(each) == proxy.Kind))
            Apply(resources, extension, proxy.Service, proxy, roles);
        if (proxy.Kind is not (ServiceKinds.ConnectProxy or ServiceKinds.TerminatingGateway))
            return;
        // No other extension of a service gets into the proxies of its callers.
        foreach (PlanCalled called in roles.Extended.DistinctBy(static each => each.Service, StringComparer.OrdinalIgnoreCase))
        {
            foreach (EnvoyExtension extension in called.Extensions.Where(static each => each.Name == Lambda.Name))
                Apply(resources, extension, called.Service, proxy, roles);
        }
    }

    private static void Apply(EnvoyResources resources, EnvoyExtension written, string service, PatchedProxy proxy, Roles roles)
    {
        string name = GoQuote.Quote(written.Name);
        string subject = $"extension {name} for service {GoQuote.Quote(service)}";
        string failure = $"failed to construct {subject}";
        bool closes = written.Required && Extension.IsGuard(written.Name);
        try
        {
            if (!VersionConstraints.Parse(nameof(written.ConsulVersion), written.ConsulVersion).Allow(proxy.ConsulVersion)
                || !VersionConstraints.Parse(nameof(written.EnvoyVersion), written.EnvoyVersion).Allow(proxy.EnvoyVersion))
            {
                return;
            }

            Extension extension = Extension.Of(written, EnvoyRelease.Of(proxy.EnvoyVersion), out Findings findings);
            if (findings.Refusal is { } refusal)
            {
                if (closes)
                    Close(resources, roles, written);
                resources.LacksAuthorizer |= !closes && written.Name == ExtAuthz.Name;
                resources.Problems.Add($"{subject} is left out{(closes ? ", and its listeners are closed" : "")}: {refusal}");
                return;
            }

            failure = $"failed to validate arguments for {subject}";
            if (extension.Upstream is { } upstream && roles.ClustersOf(upstream).Count == 0)
                throw new FormatException($"no upstream definition found for service {GoQuote.Quote(upstream)}");

            failure = $"failed to patch xDS resources in the {name} extension";
            EnvoyResources patched = CopyOf(resources);
            extension.Apply(patched, roles, service);
            if (written.Required)
                roles.RequiredFilters.UnionWith(FiltersOf(patched).Except(FiltersOf(resources)));
            if (!Adopt(resources, patched))
                resources.Remarks.Add($"{subject}: it changes nothing in this proxy");
            resources.Remarks.AddRange(findings.Remarks.Distinct().Select(remark => $"{subject}: {remark}"));
            resources.Problems.AddRange(findings.Unknown.Select(unknown => $"{subject}: {unknown} is ignored"));
            resources.Problems.AddRange(findings.Problems.Union(patched.Problems).Select(problem => $"{subject}: {problem}"));
        }
        catch (FormatException error)
        {
            if (closes)
                Close(resources, roles, written);
            resources.LacksAuthorizer |= !closes && written.Name == ExtAuthz.Name;
            // A Lambda belongs to the called service, so no earlier extensions of this proxy could stand in for it.
            List<string> reports = written.Required && written.Name != Lambda.Name ? resources.Faults : resources.Problems;
            reports.Add($"{failure}: {error.Message}");
        }
    }

    /// <summary>Leaves out the listeners that an extension is to guard. Its arguments may be wrong, so in doubt these are all.</summary>
    private static void Close(EnvoyResources resources, Roles roles, EnvoyExtension written)
    {
        string direction = TextOf(written, written.Name == Lua.Name ? "Listener" : "ListenerType");
        IEnumerable<JsonObject> guarded = direction switch
        {
            _ when KindOf(written) != ServiceKinds.ConnectProxy => resources.Listeners,
            "inbound" => roles.Listeners(resources, isInbound: true),
            "" when written.Name == ExtAuthz.Name => roles.Listeners(resources, isInbound: true),
            "outbound" => roles.Listeners(resources, isInbound: false),
            _ => roles.Listeners(resources, isInbound: true).Concat(roles.Listeners(resources, isInbound: false)),
        };
        resources.Close(guarded);
    }

    private static IEnumerable<string> FiltersOf(EnvoyResources resources) =>
        resources.Listeners.SelectMany(Shapes.Chains).SelectMany(Shapes.Filters).Select(static filter => filter.ToJsonString());

    /// <summary>An extension is for sidecars unless it names a kind of gateway. There it fails, as it may be meant as a guard.</summary>
    private static string KindOf(EnvoyExtension extension) =>
        TextOf(extension, "ProxyType") is var kind && ServiceKinds.IsGateway(kind) ? kind : ServiceKinds.ConnectProxy;

    /// <summary>Returns an argument; empty if it is missing or cannot be read.</summary>
    private static string TextOf(EnvoyExtension extension, string argument)
    {
        try
        {
            return Arguments.Parse(extension.ArgumentsJson).Text(argument);
        }
        catch (FormatException)
        {
            return "";
        }
    }

    private static List<JsonObject>[] Patchable(EnvoyResources all) => [all.Listeners, all.Routes, all.Clusters, all.Endpoints];

    private static EnvoyResources CopyOf(EnvoyResources resources)
    {
        var copy = new EnvoyResources();
        List<JsonObject>[] from = Patchable(resources), to = Patchable(copy);
        for (int i = 0; i < from.Length; i++)
            to[i].AddRange(from[i].Select(Shapes.Copy));
        return copy;
    }

    /// <summary>Returns true if anything has changed.</summary>
    private static bool Adopt(EnvoyResources resources, EnvoyResources patched)
    {
        bool isChanged = false;
        List<JsonObject>[] from = Patchable(patched), to = Patchable(resources);
        for (int i = 0; i < from.Length; i++)
        {
            if (from[i].Count == to[i].Count && !from[i].Where((each, at) => !JsonNode.DeepEquals(each, to[i][at])).Any())
                continue;
            isChanged = true;
            to[i].Clear();
            to[i].AddRange(from[i]);
        }

        return isChanged;
    }
}
