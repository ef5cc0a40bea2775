using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Store;

/// <summary>What a running Consul has listed of its checks, and its files do not tell.</summary>
/// <param name="Ports">For the id of each check, the port at which a proxy exposes it; 0 for none.</param>
public sealed record ListedChecks(Dictionary<string, int> Ports)
{
    private const byte Version = 1;

    /// <summary>Returns null for bytes that are not those of <see cref="Encode"/>: a takeover can do without them.</summary>
    public static ListedChecks? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var listed = new ListedChecks([]);
            var from = new FieldReader(bytes);
            for (from.Version(Version); !from.AtEnd;)
                listed.Ports[from.Text()] = (int)from.Int();
            return listed;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Returns the stored form.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        to.Byte(Version);
        foreach ((string id, int port) in Ports)
        {
            to.Text(id);
            to.Int(port);
        }
    });
}
