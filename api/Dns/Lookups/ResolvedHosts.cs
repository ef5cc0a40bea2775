using Praetor.Api.Dns.Names;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Hosts resolved by recursors, by lower-case name. Immutable after it is passed on.</summary>
public sealed class ResolvedHosts
{
    private readonly List<(byte[] Host, IReadOnlyList<HostRecord> Records)> _hosts = [];

    /// <summary>All hosts with their records.</summary>
    public IReadOnlyList<(byte[] Host, IReadOnlyList<HostRecord> Records)> All => _hosts;

    /// <summary>Adds a host. An empty list is a valid result, too.</summary>
    public void Add(byte[] host, IReadOnlyList<HostRecord> records) => _hosts.Add((host, records));

    /// <summary>Returns the records of a host; empty if it is unknown.</summary>
    public IReadOnlyList<HostRecord> Of(ReadOnlySpan<byte> host)
    {
        Span<byte> lower = stackalloc byte[Wire.DnsLimits.NameBytes];
        NameText.ToLower(host, lower[..host.Length]);
        foreach ((byte[] known, IReadOnlyList<HostRecord> records) in _hosts)
        {
            if (lower[..host.Length].SequenceEqual(known))
                return records;
        }

        return [];
    }
}
