using System.Text;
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

    /// <summary>Time for the local gateways to learn the way to a new peer (datacenters 6.7).</summary>
    private static readonly TimeSpan s_gatewayDelay = TimeSpan.FromSeconds(1);

    /// <summary>Trades the secret of a token for that of streams.</summary>
    /// <exception cref="PeeringException">No server did that.</exception>
    internal async Task<string> ExchangeAsync(PeeringRecord peering, string secret, CancellationToken cancellation)
    {
        if (PeerAddresses.OfLocalGateways(state()).Any())
            await Task.Delay(s_gatewayDelay, time, cancellation).ConfigureAwait(false);
        List<string> errors = [];
        foreach (string address in AddressesOf(peering))
        {
            Greeted answer = await GreetAsync(address, peering, PeeringMessage.Exchange, secret, cancellation).ConfigureAwait(false);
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
        List<string> addresses = [.. AddressesOf(peering)], errors = [];
        bool mayRedirect = peering.ManualAddresses.Count == 0;
        for (int i = 0; i < addresses.Count; i++)
        {
            Greeted answer = await GreetAsync(addresses[i], peering, PeeringMessage.Open, peering.Secrets.Active, cancellation).ConfigureAwait(false);
            if (answer.Kind is PeeringMessage.Accepted or PeeringMessage.Terminated)
                return answer.Connection;
            bool isFollower = answer.Kind == PeeringMessage.NotLeader;
            errors.Add($"{addresses[i]}: {(isFollower ? "cannot establish a peering stream on a follower node" : answer.Text + AdviceFor(answer.Text))}");
            if (isFollower && mayRedirect && answer.Text.Length > 0)
            {
                addresses.Insert(i + 1, answer.Text);
                mayRedirect = false;
            }
        }

        throw new IOException(string.Join("; ", errors.Distinct()));
    }

    /// <summary>The text of a message, on one line and of bounded length.</summary>
    internal static string TextOf(ReceivedMessage message) => ImportRules.Quote(Encoding.UTF8.GetString(message.Body))[1..^1].Replace("\\\"", "\"", StringComparison.Ordinal);

    /// <summary>These refusals never end by themselves.</summary>
    private static string AdviceFor(string refusal) =>
        refusal.StartsWith(PeerAcceptor.UnknownId, StringComparison.Ordinal) ? " (the peer has deleted or lost this peering: delete it here, or establish it with a new token)"
        : refusal == PeerAcceptor.InvalidStream ? " (one side has restored a snapshot, or a newer token was used: establish the peering with a new token)"
        : "";

    private IEnumerable<string> AddressesOf(PeeringRecord peering) =>
        PeerAddresses.OfLocalGateways(state()).Concat(peering.ManualAddresses.Count > 0 ? peering.ManualAddresses : peering.Remote.Addresses);

    private async Task<Greeted> GreetAsync(string address, PeeringRecord peering, PeeringMessage kind, string secret, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(s_dialTimeout, time);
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
            return new Greeted(PeeringMessage.Refused, failure is IOException ? failure.Message : "i/o timeout", null);
        }
        finally
        {
            if (connection is not null && answer?.Kind != PeeringMessage.Accepted)
                await connection.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>An acceptor's answer. The connection stays open only if it was accepted.</summary>
    private sealed record Greeted(PeeringMessage Kind, string Text, IPeeringConnection? Connection);
}
