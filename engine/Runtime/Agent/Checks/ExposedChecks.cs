using Praetor.Core;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// HTTP and gRPC checks that reach a service through a proxy with <c>Expose.Checks</c> (mesh 6), because the service accepts no other calls. The proxy has a port for each of them. Pure.
/// </summary>
internal static class ExposedChecks
{
    /// <summary>Returns the checks whose port or target must change, as they must become.</summary>
    /// <param name="local">All services and checks.</param>
    /// <param name="checkIds">The checks that are new, or whose proxy has changed. Ports are assigned in this order.</param>
    /// <param name="options">The range of the ports.</param>
    /// <param name="refusal">Why a check has no port; null if all have one.</param>
    public static IReadOnlyList<LocalCheck> Changes(LocalSnapshot local, IEnumerable<string> checkIds, AgentOptions options,
        out string? refusal)
    {
        refusal = null;
        UsedPorts used = local.ExposedPorts;
        var changes = new List<LocalCheck>();
        foreach (string id in checkIds)
        {
            if (!local.Checks.TryGetValue(id, out LocalCheck? check))
                continue;
            LocalCheck wanted = Direct(check);
            if (ProxyOf(check, local) is { } proxy)
            {
                int port = check.Record.ExposedPort != 0 ? check.Record.ExposedPort : used.FirstFree(Math.Max(1, options.ExposeMinPort));
                if (port > options.ExposeMaxPort)
                {
                    refusal = $"no ports available to expose '{check.Record.CheckId}'";
                    return changes;
                }

                used = used.Replace(check.Record.ExposedPort, port);
                wanted = Through(proxy, port, check, options);
            }

            if (wanted.Record.ExposedPort != check.Record.ExposedPort || wanted.Spec?.ProxyHttp != check.Spec?.ProxyHttp || wanted.Spec?.ProxyGrpc != check.Spec?.ProxyGrpc)
                changes.Add(wanted);
        }

        return changes;
    }

    /// <summary>Returns a check that is registered again with the port that it had, so that a repeated registration changes nothing.</summary>
    public static LocalCheck Kept(LocalCheck check, LocalSnapshot local, AgentOptions options) =>
        local.Checks.GetValueOrDefault(check.Record.CheckId)?.Record is { ExposedPort: not 0 } old && ProxyOf(check, local) is { } proxy
            ? Through(proxy, old.ExposedPort, check, options)
            : check;

    /// <summary>Returns the check as it was registered.</summary>
    public static LocalCheck Direct(LocalCheck check) => check.Record.ExposedPort == 0 ? check : check with
    {
        Record = check.Record with { ExposedPort = 0 },
        Spec = check.Spec is { } spec ? spec with { ProxyHttp = "", ProxyGrpc = "" } : null,
    };

    /// <summary>The proxy through which a check must go; null if it goes to its service, as one with TLS does.</summary>
    private static ServiceRecord? ProxyOf(LocalCheck check, LocalSnapshot local) =>
        check.Spec is { } spec && (CheckRules.KindThatRuns(spec) is CheckKind.Grpc ? !spec.GrpcUseTls
            : CheckRules.KindThatRuns(spec) is CheckKind.Http && !spec.Http.StartsWith("https:", StringComparison.OrdinalIgnoreCase))
            ? local.FindExposingProxy(check.Record.ServiceId)
            : null;

    private static LocalCheck Through(ServiceRecord proxy, int port, LocalCheck check, AgentOptions options)
    {
        CheckSpec spec = check.Spec!;
        string authority = Hosts.WithPort(Texts.FirstOf(proxy.Address, options.Loopback), port);
        bool isHttp = CheckRules.KindThatRuns(spec) == CheckKind.Http;
        return check with
        {
            Record = check.Record with { ExposedPort = port },
            Spec = spec with { ProxyHttp = isHttp ? WithAuthority(spec.Http, authority) : "", ProxyGrpc = isHttp ? "" : WithAuthority(spec.Grpc, authority) },
        };
    }

    /// <summary>Replaces host and port of a URL, or of an address with a path.</summary>
    private static string WithAuthority(string url, string authority)
    {
        int scheme = url.IndexOf("://", StringComparison.Ordinal);
        int start = scheme < 0 ? 0 : scheme + 3;
        int length = url.AsSpan(start).IndexOfAny('/', '?', '#');
        return url[..start] + authority + (length < 0 ? "" : url[(start + length)..]);
    }
}
