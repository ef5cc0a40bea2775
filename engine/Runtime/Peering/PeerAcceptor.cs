using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>The acceptor's side of a new connection. Any program may connect; without a secret it changes and learns nothing (datacenters 6.1, 6.3). Thread-safe.</summary>
public sealed class PeerAcceptor(ServerRuntime server, PeerStreams streams, Meter meter)
{
    internal const int MaxGreetingBytes = 4096;
    internal const string InvalidEstablishment = "invalid peering establishment secret";
    internal const string InvalidStream = "invalid peering stream secret";
    internal const string UnknownId = "initial subscription for unknown PeerID";

    /// <summary>Serves one connection until it ends.</summary>
    /// <exception cref="PeeringException">The caller was refused, and has got the reason.</exception>
    public async Task ServeAsync(IPeeringConnection connection, CancellationToken cancellation)
    {
        ReceivedMessage first = await connection.ReceiveAsync(MaxGreetingBytes, cancellation).ConfigureAwait(false);
        try
        {
            await ((first.Kind, new FieldReader(first.Body).TextList()) switch
            {
                (PeeringMessage.Exchange, [var id, var secret]) => ExchangeAsync(connection, id, secret, cancellation),
                (PeeringMessage.Open, [var id, var secret]) => OpenAsync(connection, id, secret, cancellation),
                _ => throw new PeeringException("a connection must begin with a secret"),
            }).ConfigureAwait(false);
        }
        catch (Exception refusal) when (refusal is PeeringException || FailedWrite.CanRetry(refusal))
        {
            await connection.SendAsync(PeeringMessage.Refused, Encoding.UTF8.GetBytes(refusal.Message), cancellation).ConfigureAwait(false);
            throw;
        }
    }

    private static bool Matches(string given, string stored) => stored.Length > 0 && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(stored));

    private async Task ExchangeAsync(IPeeringConnection connection, string id, string secret, CancellationToken cancellation)
    {
        using var timer = new PeeringTimer(meter, "exchange_secret");
        PeeringRecord exchanged = await server.ChangePeeringAsync(id, peering => !Matches(secret, peering.Secrets.Establishment) ? null
            : peering with { Secrets = peering.Secrets with { Establishment = "", Pending = Guid.NewGuid().ToString() } }, cancellation).ConfigureAwait(false)
            ?? throw new PeeringException(InvalidEstablishment);
        await connection.SendAsync(PeeringMessage.Accepted, Encoding.UTF8.GetBytes(exchanged.Secrets.Pending), cancellation).ConfigureAwait(false);
    }

    private async Task OpenAsync(IPeeringConnection connection, string id, string secret, CancellationToken cancellation)
    {
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        if (root.Peerings.FindById(id) is not { IsDialer: false } found)
            throw new PeeringException($"{UnknownId}: {ImportRules.Quote(id)}");
        if (found.HasEnded)
        {
            await connection.SendAsync(PeeringMessage.Terminated, default, cancellation).ConfigureAwait(false);
            return;
        }

        // The first use of a new secret makes the old one void, which ends a stream that was opened with that.
        PeeringRecord proven = await server.ChangePeeringAsync(id, peering => Matches(secret, peering.Secrets.Active) ? peering
            : Matches(secret, peering.Secrets.Pending) ? peering with { Secrets = peering.Secrets with { Pending = "", Active = secret } }
            : null, cancellation).ConfigureAwait(false) ?? throw new PeeringException(InvalidStream);
        if (server.IsReadyLeader)
        {
            await streams.RunAsync(proven, connection, cancellation).ConfigureAwait(false);
            return;
        }

        string? leader = PeerAddresses.IsThroughGateways(root) ? null : PeerAddresses.OfServers(root, server.LeaderId ?? "").FirstOrDefault();
        await connection.SendAsync(PeeringMessage.NotLeader, Encoding.UTF8.GetBytes(leader ?? ""), cancellation).ConfigureAwait(false);
    }
}
