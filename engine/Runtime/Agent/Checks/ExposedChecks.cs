using Praetor.Core;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// HTTP and gRPC checks that reach a service through a proxy with <c>Expose.Checks</c> (mesh 6), because the service accepts no other calls. The proxy has a port for each of them. Pure.
/// </summary>
internal static class ExposedChecks
{
    /// <summary>True if two forms of a check reach its service in the same way.</summary>
    public static bool HaveSameTarget(LocalCheck one, LocalCheck other) =>
        one.Record.ExposedPort == other.Record.ExposedPort
        && one.IsCentrallyExposed == other.IsCentrallyExposed
        && one.Spec?.ProxyHttp == other.Spec?.ProxyHttp
        && one.Spec?.ProxyGrpc == other.Spec?.ProxyGrpc;

    /// <summary>Returns the check as it was registered.</summary>
    public static LocalCheck Direct(LocalCheck check) => check.Record.ExposedPort == 0 ? check : check with
    {
        Record = check.Record with { ExposedPort = 0 },
        IsCentrallyExposed = false,
        HasPortFromMove = false,
        Spec = check.Spec is { } spec ? spec with { ProxyHttp = "", ProxyGrpc = "" } : null,
    };

    /// <summary>The proxy through which a check must go; null if it goes to its service, as one with TLS does.</summary>
    public static LocalService? ProxyOf(LocalCheck check, LocalSnapshot local) =>
        check.CanBeExposed ? local.FindExposingProxy(check.Record.ServiceId) : null;

    /// <summary>Returns the check as it goes through a port of a proxy.</summary>
    public static LocalCheck Through(LocalService proxy, int port, LocalCheck check, AgentOptions options)
    {
        CheckSpec spec = check.Spec!;
        string authority = Hosts.WithPort(Texts.FirstOf(proxy.Record.Address, options.Loopback), port);
        bool isHttp = CheckRules.KindThatRuns(spec) == CheckKind.Http;
        return check with
        {
            Record = check.Record with { ExposedPort = port },
            IsCentrallyExposed = !proxy.ExposesByItself,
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
