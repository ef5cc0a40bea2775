using System.Diagnostics.Metrics;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>What clients do with peerings (mesh 10, datacenters 6.1, 6.2). The endpoints have checked their rights. Thread-safe.</summary>
/// <param name="server">This server.</param>
/// <param name="calls">Calls acceptors.</param>
/// <param name="streams">The streams of the leader.</param>
/// <param name="time">Clock.</param>
/// <param name="meter">Times the operations.</param>
public sealed class Peerings(ServerRuntime server, PeerCalls calls, PeerStreams streams, TimeProvider time, Meter meter)
{
    private const int MaxNameLength = 63;

    /// <summary>Why this server cannot be an acceptor; null if it can.</summary>
    public string? CannotAccept { get; init; }

    /// <summary>Returns the status of all streams, for a read of one peering or of the list.</summary>
    /// <exception cref="NoLeaderException">There is no leader to ask.</exception>
    public async Task<IReadOnlyList<StreamStatus>> StreamsAsync(bool isList, CancellationToken cancellation)
    {
        using var timer = new PeeringTimer(meter, isList ? "list" : "read");
        return server.Root.Peerings.Count == 0 ? [] : await streams.AskAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Makes this cluster the acceptor of a peering. An earlier token that was not used becomes void.</summary>
    /// <exception cref="PeeringException">Refused.</exception>
    public async Task<string> GenerateTokenAsync(string name, IReadOnlyDictionary<string, string>? meta, IReadOnlyList<string> manualAddresses, CancellationToken cancellation)
    {
        using var timer = new PeeringTimer(meter, "generate_token");
        Check(name, meta);
        PeeringToken.CheckAddresses(manualAddresses);
        Refuse(CannotAccept);
        await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        await server.Writes.WaitForStateAsync(IsSetUp, cancellation).ConfigureAwait(false);
        StateRoot current = server.Root;
        PeerFacts facts = PeerAddresses.FactsOf(current, server.Datacenter);
        Refuse(facts.Roots.Count == 0 ? PeeringCertificate.NoAuthority
            : facts.Addresses.Count + manualAddresses.Count > 0 ? null
            : PeerAddresses.IsThroughGateways(current) ? "servers are configured to PeerThroughMeshGateways, but no mesh gateway instances are registered"
            : "a grpc bind port must be specified in the configuration for all servers");
        string secret = Guid.NewGuid().ToString();
        PeeringRecord? written = await server.WritePeeringAsync(root =>
        {
            PeeringRecord peering = Stored(root, name, asDialer: false) ?? New(name, meta);
            return peering with { Meta = meta ?? peering.Meta, Secrets = peering.Secrets with { Establishment = secret } };
        }, cancellation).ConfigureAwait(false);
        return new PeeringToken(facts, manualAddresses, written!.Id, secret).Encode();
    }

    /// <summary>Makes this cluster the dialer. If the exchange fails, a new peering stays pending, and an existing one stays as it is.</summary>
    /// <exception cref="PeeringException">Refused, here or by the acceptor.</exception>
    /// <exception cref="InvalidDataException">The facts in the token are malformed.</exception>
    public async Task EstablishAsync(string name, IReadOnlyDictionary<string, string>? meta, string encodedToken, CancellationToken cancellation)
    {
        using var timer = new PeeringTimer(meter, "establish");
        Check(name, meta);
        PeeringToken token = PeeringToken.Decode(encodedToken);
        PeeringRecord? wanted = null;
        await server.WritePeeringAsync(root => (wanted = Dialing(root)).ModifyIndex == 0 ? wanted : null, cancellation).ConfigureAwait(false);
        string secret = await calls.ExchangeAsync(wanted!, token.Secret, cancellation).ConfigureAwait(false);
        await server.WritePeeringAsync(root => Dialing(root) with { State = PeeringState.Establishing, Secrets = new PeeringSecrets(Active: secret) }, cancellation).ConfigureAwait(false);

        PeeringRecord Dialing(StateRoot root)
        {
            if (token.Acceptor.ServerName == PeerAddresses.FactsOf(root, server.Datacenter).ServerName)
                Refuse($"cannot create a peering within the same cluster {GoQuote.Quote(token.Acceptor.ServerName)}. Refer to the `exported-services` documentation if you want to export between partitions without peering");
            PeeringRecord peering = Stored(root, name, asDialer: true) ?? New(name, meta);
            peering = peering with { Meta = meta ?? peering.Meta, PeerId = token.PeerId, ManualAddresses = token.ManualAddresses };
            return ImportRules.WithFacts(root, peering, token.Acceptor with { Services = peering.Remote.Services });
        }
    }

    /// <summary>Begins the deletion, which <see cref="PeeringDuty"/> completes (datacenters 6.6). An unknown name is no error.</summary>
    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        using var timer = new PeeringTimer(meter, "delete");
        await server.WritePeeringAsync(root => root.Peerings.Find(name) is { State: not PeeringState.Deleting } peering
            ? peering.Ended(PeeringState.Deleting) with { DeletedAt = time.GetUtcNow() }
            : null, cancellation).ConfigureAwait(false);
    }

    /// <summary>The first leader creates the authority and registers the servers just after its election.</summary>
    private static bool IsSetUp(StateRoot root) =>
        root.CertificateAuthority.ActiveRoot is not null && root.Catalog.Service(ServiceRecord.OfServers).Count > 0;

    private static PeeringRecord New(string name, IReadOnlyDictionary<string, string>? meta) => new() { Id = Guid.NewGuid().ToString(), Name = name, Meta = meta };

    /// <summary>A name is bound to its role until it is deleted.</summary>
    private static PeeringRecord? Stored(StateRoot root, string name, bool asDialer)
    {
        PeeringRecord? stored = root.Peerings.Find(name);
        string cannot = $"cannot create peering with name: {GoQuote.Quote(name)}";
        Refuse(stored switch
        {
            { State: PeeringState.Deleting } => "failed to write peering: cannot write to peering that is marked for deletion",
            { IsDialer: true } when !asDialer => $"{cannot}; there is already an established peering",
            { IsDialer: false } when asDialer => $"{cannot}; there is an existing peering expecting to be dialed",
            { State: PeeringState.Terminated } when !asDialer => $"{cannot}; the peer has terminated it: delete the peering first",
            _ => null,
        });
        return stored;
    }

    private static void Check(string name, IReadOnlyDictionary<string, string>? meta)
    {
        if (name.Length > MaxNameLength || name.Trim('-') != name || !name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-'))
            Refuse($"{name} is not a valid peer name: a valid peering name must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character");
        if (MetadataRules.NodeError(meta) is { } error)
            Refuse($"meta tags failed validation: {error}");
    }

    private static void Refuse(string? reason)
    {
        if (reason is not null)
            throw new PeeringException(reason);
    }
}
