using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Both ends of <see cref="ServerMethod.ProbeLink"/>: a new connection that carries full packets in both directions. Thread-safe.
/// </summary>
/// <param name="calls">Opens the connections.</param>
/// <param name="addressOf">Returns the address of a server of this cluster by its id.</param>
/// <param name="time">Clock.</param>
public sealed class LinkProbes(IRpcClient calls, Func<string, ServerAddress> addressOf, TimeProvider time)
{
    /// <summary>More than a jumbo frame, and less than TCP sends without waiting for an acknowledgement.</summary>
    private const int PaddingBytes = 10_000;

    // The last byte of a reply.
    private const byte Failed = 0;
    private const byte Passed = 1;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>True if a probe of this server succeeds in time.</summary>
    public async Task<bool> ReachesAsync(string serverId, CancellationToken cancellation) =>
        await SendAsync(serverId, furtherId: "", CallRule.ProbeMs, cancellation).ConfigureAwait(false) is not null;

    /// <summary>True if a witness passes a probe, and answers that its own probe of the suspect has failed.</summary>
    public async Task<bool> ConfirmsAsync(string witnessId, string suspectId, CancellationToken cancellation) =>
        await SendAsync(witnessId, suspectId, CallRule.WitnessMs, cancellation).ConfigureAwait(false) is [.., Failed];

    /// <summary>Answers a probe. If the id of a further server follows the padding, this one probes that first.</summary>
    public async Task AnswerAsync(ReadOnlyMemory<byte> header, Stream reply, CancellationToken cancellation)
    {
        bool passes = header.Length <= PaddingBytes
            || await ReachesAsync(Encoding.UTF8.GetString(header.Span[PaddingBytes..]), cancellation).ConfigureAwait(false);
        byte[] answer = [.. Padding(), passes ? Passed : Failed];
        await reply.WriteAsync(answer, cancellation).ConfigureAwait(false);
    }

    /// <summary>Random bytes, which no tunnel can compress.</summary>
    private static byte[] Padding() => RandomNumberGenerator.GetBytes(PaddingBytes);

    /// <summary>Returns the reply; null if none has arrived in time. It tries again until then, as one reset proves nothing.</summary>
    private async Task<byte[]?> SendAsync(string serverId, string furtherId, int limitMs, CancellationToken cancellation)
    {
        using var limit = time.Deadline(TimeSpan.FromMilliseconds(limitMs));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        while (!either.IsCancellationRequested)
        {
            using var reply = new MemoryStream();
            try
            {
                // The receiver reads the padding from the header.
                byte[] header = [.. Padding(), .. Encoding.UTF8.GetBytes(furtherId)];
                await calls.SendStreamAsync(addressOf(serverId), ServerMethod.ProbeLink, header, Stream.Null, reply, either.Token)
                    .ConfigureAwait(false);
                return reply.ToArray();
            }
            catch (ServerErrorException)
            {
                // A server that refuses the probe can be called, and is no witness.
                return [];
            }
            catch (Exception lost) when (lost is ServerCallException or OperationCanceledException)
            {
                await time.Delay(s_retryPause, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return null;
    }
}
