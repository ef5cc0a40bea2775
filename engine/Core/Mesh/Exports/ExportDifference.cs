using System.Buffers.Binary;
using System.Security.Cryptography;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Exports;

/// <summary>
/// The sending side of one stream: it remembers what the peer has, and finds what the peer lacks. The peer begins with a digest of each service in its catalog, so a new
/// stream sends only services that differ. After that, only changed instances are sent. Not thread-safe.
/// </summary>
public sealed class ExportDifference
{
    /// <summary>Each message becomes one log entry of the peer, and its other writes wait behind it.</summary>
    private const int MessageBytes = 512 * 1024;

    private readonly string _peer;
    private readonly string _datacenter;
    private readonly Dictionary<string, Known> _known = [];
    private PeerExports? _exports;

    /// <summary>Begins a stream with the result of the peer's <see cref="DigestsOf"/>.</summary>
    /// <exception cref="InvalidDataException">The digests are malformed.</exception>
    public ExportDifference(string peer, string datacenter, ReadOnlySpan<byte> digests)
    {
        (_peer, _datacenter) = (peer, datacenter);
        for (var from = new FieldReader(digests); !from.AtEnd;)
            _known[from.Text()] = _known.Count < ImportRules.MaxServices ? new Known(null, from.Int(), null) : throw new InvalidDataException("too many digests");
    }

    /// <summary>The exported names, as of the last call of <see cref="MessagesFor"/>.</summary>
    public IReadOnlyList<string> Names => _exports?.Names ?? [];

    /// <summary>Encodes a digest of each service in the catalog of a peer.</summary>
    public static byte[] DigestsOf(CatalogTables imported) => FieldWriter.ToBytes(to =>
    {
        foreach (string name in imported.ServiceNames())
        {
            long sum = 0;
            foreach (ServiceInstance instance in imported.Service(name).Instances)
                sum ^= DigestOf(FieldWriter.ToBytes(SharedInstance.Of(instance).Write));
            to.Text(CatalogKey.Lower(name));
            to.Int(sum);
        }
    });

    /// <summary>Returns the messages that bring the peer to this state. The caller must send all of them, or end the stream.</summary>
    public IEnumerable<IReadOnlyList<ServiceUpdate>> MessagesFor(StateRoot root)
    {
        List<ServiceUpdate> message = [];
        long bytes = 0;
        foreach (ServiceUpdate update in UpdatesFor(root))
        {
            message.Add(update);
            bytes += SharedInstance.RecordBytes + update.Changed.Sum(static instance => instance.SizeBytes) + (update.Kept?.Sum(static key => key.Length) ?? 0);
            if (bytes < MessageBytes)
                continue;
            yield return message;
            (message, bytes) = ([], 0);
        }

        if (message.Count > 0)
            yield return message;
    }

    private IEnumerable<ServiceUpdate> UpdatesFor(StateRoot root)
    {
        if (_exports?.IsOf(root) != true)
            _exports = new PeerExports(root, _peer, _datacenter);
        Dictionary<string, ExportSource> sources = _exports.SourcesIn(root);
        foreach (string gone in _known.Keys.Where(name => !sources.ContainsKey(name)).ToArray())
        {
            _known.Remove(gone);
            yield return new ServiceUpdate(gone, [], Kept: []);
        }

        foreach ((string name, ExportSource source) in sources)
        {
            Known before = _known.GetValueOrDefault(name) ?? new Known(null, 0, []);
            foreach (ServiceUpdate update in source.Identity.Equals(before.Source) ? [] : Compare(name, source, before))
                yield return update;
        }
    }

    private List<ServiceUpdate> Compare(string name, ExportSource source, Known before)
    {
        Dictionary<string, long> digests = [];
        List<SharedInstance> changed = [];
        long sum = 0;
        foreach (SharedInstance instance in source.Shared())
        {
            byte[] encoded = FieldWriter.ToBytes(instance.Write);
            // The peer would refuse it anyway, and a message that is too long ends the stream for all services.
            if (encoded.Length > MessageBytes)
                continue;
            long digest = digests[instance.Key] = DigestOf(encoded);
            sum ^= digest;
            if (before.Instances?.GetValueOrDefault(instance.Key) != digest)
                changed.Add(instance);
        }

        _known[name] = new Known(source.Identity, sum, digests);
        if (sum == before.Digest)
            return [];
        // Removals come last, so that a service whose instances are all replaced is never empty in between.
        List<ServiceUpdate> updates = [.. changed.Select(instance => new ServiceUpdate(name, [instance], null))];
        if (before.Instances?.Keys.All(digests.ContainsKey) != true)
            updates.Add(new ServiceUpdate(name, [], [.. digests.Keys.Where(static key => key.Length <= ImportRules.MaxKeyLength)]));
        return updates;
    }

    private static long DigestOf(byte[] instance) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(instance));

    /// <summary>A service as the peer has it. At the start of a stream, only the digest of the whole is known.</summary>
    private sealed record Known(object? Source, long Digest, Dictionary<string, long>? Instances);
}
