using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.Background;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Finds out whether the proxy at the other end of a probe's connection passes it on to its service. Use once.</summary>
/// <param name="link">After its handshake.</param>
/// <param name="address">Of the other end.</param>
/// <param name="allowed">What the servers say about the intentions: <c>true</c>, <c>false</c>, or empty if they do not.</param>
/// <param name="time">Clock.</param>
internal sealed class FarEnd(Link link, string address, string allowed, TimeProvider time)
{
    /// <summary>A proxy that cannot deliver a session closes it at once. Many services wait for their client to speak.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(2);

    /// <summary>For a protocol without requests. Nothing is sent.</summary>
    public async Task<ProbeResult> ListenAsync(CancellationToken cancellation)
    {
        using var limit = time.Deadline(s_silence);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            if (!link.Unread.IsEmpty || await link.FillAsync(either.Token).ConfigureAwait(false))
                return new("", $"{address} has taken the connection, and the service speaks");
        }
        catch (Exception error) when (Link.IsBreak(error) && !cancellation.IsCancellationRequested)
        {
            if (limit.IsCancellationRequested)
                return new("", $"{address} has taken the connection, and keeps it open");
        }

        string closed = $"{address} closes the connection after the handshake";
        return allowed switch
        {
            "false" => new(TroubleCause.Intention, $"{closed}, because the call is denied"),
            "true" => new(TroubleCause.LocalService, $"{closed}, although the call is allowed"),
            _ => new(TroubleCause.LocalService, $"{closed}; an intention that is not known here could do that, too"),
        };
    }
}
