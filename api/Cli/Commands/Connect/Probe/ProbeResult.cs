using Praetor.Api.Proxy.Observing;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>The outcome of a probe.</summary>
/// <param name="Hop">The hop that failed; empty if none did.</param>
/// <param name="Text">What happened, for the user.</param>
internal sealed record ProbeResult(string Hop, string Text)
{
    public const string Listener = "listener";
    public const string Gateway = "gateway";
    public const string Sidecar = "sidecar";

    /// <summary>True if a rate limit has refused it. Other calls then pass.</summary>
    public bool IsLimited { get; init; }

    /// <summary>True if it has passed the caller's running proxy.</summary>
    public bool IsReal { get; init; }

    /// <summary>True if a proxy has made the response, and not the service.</summary>
    public bool IsOfProxy { get; init; }

    /// <summary>The way that it has taken, for the user; empty if it has made no connection.</summary>
    public string Via { get; init; } = "";

    public bool HasFailed => Hop.Length > 0;

    public string Line => Hop switch
    {
        "" => Text,
        Listener => $"fails at the caller's listener: {Text}",
        Gateway => $"fails at a gateway: {Text}",
        Sidecar => $"fails at the far sidecar: {Text}",
        TroubleCause.Tls => $"fails at TLS: {Text}",
        TroubleCause.Intention => $"fails at the intention: {Text}",
        _ => $"fails at the local service: {Text}",
    };
}
