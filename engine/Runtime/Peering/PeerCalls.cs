using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Peering;

namespace Praetor.Runtime.Peering;

/// <summary>The dialer's side of a new connection: it finds a server of the acceptor, and shows a secret (datacenters 6.1, 6.3). Thread-safe.</summary>
/// <param name="state">The newest state.</param>
/// <param name="dial">Connects.</param>
/// <param name="time">Clock.</param>
public sealed class PeerCalls(Func<StateRoot> state, DialPeer dial, TimeProvider time)
{
    private static readonly TimeSpan s_dialTimeout = TimeSpan.FromSeconds(5);

    // A local gateway learns the way to a new peer with all that is exported to it, which can take an Envoy many seconds (datacenters 6.7).
    private static readonly TimeSpan s_onlyGateways = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_betweenRounds = TimeSpan.FromMilliseconds(250);

    /// <summary>Well below <c>rpc_client_timeout</c>. A stream needs no such patience, since it is opened again and again.</summary>
    private static readonly TimeSpan s_exchangePatience = TimeSpan.FromSeconds(40);

    /// <summary>Trades the secret of a token for that of streams.</summary>
    /// <exception cref="PeeringException">No server did that.</exception>
    internal async Task<string> ExchangeAsync(PeeringRecord peering, string secret, CancellationToken cancellation)
    {
        HashSet<string> errors = [];
        await foreach ((string address, Greeted answer) in GreetAllAsync(peering, PeeringMessage.Exchange, secret, cancellation)
            .ConfigureAwait(false))
        {
            if (answer.Connection is { } accepted)
            {
                await accepted.DisposeAsync().ConfigureAwait(false);
                return answer.Text;
            }

            if (answer.Text == PeerAcceptor.InvalidEstablishment)
                throw new PeeringException($"a new peering token must be generated: {answer.Text}") { IsDenied = true };
            errors.Add($"\t* failed to exchange peering secret through address {GoQuote.Quote(address)}: {answer.Text}\n");
        }

        throw new PeeringException($"{errors.Count} error{(errors.Count == 1 ? "" : "s")} occurred:\n{string.Concat(errors)}\n");
    }

    /// <summary>Opens the stream to the acceptor's leader. Returns null if the acceptor has deleted the peering.</summary>
    /// <exception cref="IOException">No server accepted it.</exception>
    internal async Task<IPeeringConnection?> OpenAsync(PeeringRecord peering, CancellationToken cancellation)
    {
        HashSet<string> errors = [];
        await foreach ((string address, Greeted answer) in GreetAllAsync(peering, PeeringMessage.Open, peering.Secrets.Active, cancellation)
            .ConfigureAwait(false))
        {
            if (answer.Kind is PeeringMessage.Accepted or PeeringMessage.Terminated)
                return answer.Connection;
            errors.Add(answer.Kind == PeeringMessage.NotLeader ? $"{address}: cannot establish a peering stream on a follower node"
                : $"{address}: {answer.Text}{AdviceFor(answer.Text)}");
        }

        throw new IOException(string.Join("; ", errors));
    }

    /// <summary>The text of a message, on one line and of bounded length.</summary>
    internal static string TextOf(ReceivedMessage message) => ImportRules.Quote(Encoding.UTF8.GetString(message.Body))[1..^1].Replace("\\\"", "\"", StringComparison.Ordinal);

    /// <summary>These refusals never end by themselves.</summary>
    private static string AdviceFor(string refusal) =>
        refusal.StartsWith(PeerAcceptor.UnknownId, StringComparison.Ordinal) ? " (the peer has deleted or lost this peering: delete it here, or establish it with a new token)"
        : refusal == PeerAcceptor.InvalidStream ? " (one side has restored a snapshot, or a newer token was used: establish the peering with a new token)"
        : "";

    /// <summary>
    /// Greets the local gateways in rounds, until the peer refuses through one of them or the patience ends. The peer's own addresses join
    /// the later rounds, each followed by the leader that it names.
    /// </summary>
    private async IAsyncEnumerable<(string Address, Greeted Answer)> GreetAllAsync(
        PeeringRecord peering, PeeringMessage kind, string secret, [EnumeratorCancellation] CancellationToken cancellation)
    {
        bool hasTriedAll = false;
        for (long began = time.GetTimestamp(); ; await time.Delay(s_betweenRounds, cancellation).ConfigureAwait(false))
        {
            string[] gateways = [.. PeerAddresses.OfLocalGateways(state())];
            bool isLast = gateways.Length == 0
                || time.GetElapsedTime(began) >= (kind == PeeringMessage.Exchange ? s_exchangePatience : s_onlyGateways);
            foreach (string gateway in gateways)
            {
                Greeted answer = await GreetAsync(gateway, peering, kind, secret, cancellation).ConfigureAwait(false);
                isLast |= answer.Kind == PeeringMessage.Refused;
                yield return (gateway, answer);
            }

            if (!isLast && time.GetElapsedTime(began) < s_onlyGateways)
                continue;
            bool mayRedirect = peering.ManualAddresses.Count == 0;
            List<string> addresses = [.. mayRedirect ? peering.Remote.Addresses : peering.ManualAddresses];
            // Behind a firewall that drops packets, each address takes the whole time of a dial.
            for (int i = 0; i < addresses.Count && !(hasTriedAll && time.GetElapsedTime(began) >= s_exchangePatience); i++)
            {
                Greeted answer = await GreetAsync(addresses[i], peering, kind, secret, cancellation).ConfigureAwait(false);
                isLast |= answer.Kind == PeeringMessage.Refused;
                yield return (addresses[i], answer);
                if (mayRedirect && answer is { Kind: PeeringMessage.NotLeader, Text.Length: > 0 })
                {
                    addresses.Insert(i + 1, answer.Text);
                    mayRedirect = false;
                }
            }

            hasTriedAll = true;
            if (isLast)
                yield break;
        }
    }

    private async Task<Greeted> GreetAsync(string address, PeeringRecord peering, PeeringMessage kind, string secret, CancellationToken cancellation)
    {
        using var timer = time.Deadline(s_dialTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        IPeeringConnection? connection = null;
        ReceivedMessage? answer = null;
        try
        {
            connection = await dial(address, peering.Remote.ServerName, peering.Remote.Roots, either.Token).ConfigureAwait(false);
            await connection.SendAsync(kind, FieldWriter.ToBytes(to => to.TextList([peering.PeerId, secret])), cancellation).ConfigureAwait(false);
            answer = await connection.ReceiveAsync(PeerAcceptor.MaxGreetingBytes, cancellation).ConfigureAwait(false);
            return new Greeted(answer.Kind, TextOf(answer), answer.Kind == PeeringMessage.Accepted ? connection : null);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return new Greeted(null, failure is IOException ? failure.Message : "i/o timeout", null);
        }
        finally
        {
            if (connection is not null && answer?.Kind != PeeringMessage.Accepted)
                await connection.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>An acceptor's answer; without a kind if none was reached. The connection stays open only if it was accepted.</summary>
    private sealed record Greeted(PeeringMessage? Kind, string Text, IPeeringConnection? Connection);
}
