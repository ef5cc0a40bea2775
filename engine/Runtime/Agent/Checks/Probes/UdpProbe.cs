using System.Net;
using System.Net.Sockets;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks.Dialing;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>
/// Sends an empty datagram and waits for one byte. Silence until the timeout is passing, for most UDP services answer nothing to
/// nothing; an ICMP refusal is critical.
/// </summary>
internal sealed class UdpProbe(CheckSpec spec) : ICheckProbe
{
    public TimeSpan Timeout { get; } = ProbeTimeout.Of(spec, ProbeTimeout.Network);

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        try
        {
            var target = HostPort.Parse("udp", spec.Udp);
            var addresses = await Dialer.ResolveAsync("udp", target.Host, deadline).ConfigureAwait(false);
            CheckResult? failure = null;
            foreach (var address in addresses)
            {
                var (result, wasSent) = await AskAsync(new IPEndPoint(address, target.Port), deadline).ConfigureAwait(false);
                if (result.Status == CheckStatus.Passing)
                    return result;
                failure ??= result;
                // After a refusal, the silence of another machine would prove nothing.
                if (wasSent && !Array.TrueForAll(addresses, IsThisMachine))
                    break;
            }

            return failure!.Value;
        }
        catch (DialException error)
        {
            return CheckResult.Critical(error.Message);
        }
    }

    private static bool IsThisMachine(IPAddress address) =>
        IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private async Task<(CheckResult Result, bool WasSent)> AskAsync(IPEndPoint target, CancellationToken deadline)
    {
        Socket? socket = null;
        var operation = "dial";
        try
        {
            socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(target, deadline).ConfigureAwait(false);
            operation = "write";
            await socket.SendAsync(ReadOnlyMemory<byte>.Empty, deadline).ConfigureAwait(false);
            operation = "read";
            await socket.ReceiveAsync(new byte[1], deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Silence.
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.MessageSize)
        {
            // An answer longer than the one byte asked for.
        }
        catch (SocketException error)
        {
            return operation == "dial"
                ? (CheckResult.Critical(SocketErrors.Dial("udp", target.ToString(), error)), false)
                : (CheckResult.Critical(SocketErrors.Io(operation, "udp", socket!.LocalEndPoint, target, error)), true);
        }
        finally
        {
            socket?.Dispose();
        }

        return (CheckResult.Passing($"UDP connect {spec.Udp}: Success"), true);
    }
}
