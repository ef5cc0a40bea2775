using System.Buffers.Binary;
using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Import;

/// <summary>Virtual addresses keep their numbers, because running proxies use them (consul-snapshot 4.7). Services without one get theirs as in a registration.</summary>
internal sealed class VirtualIpImport(ImportContext context)
{
    private readonly List<VirtualIp> _assigned = [];
    private readonly List<uint> _free = [];
    private uint _last;

    public void Add(PackMap from)
    {
        PackMap owner = from.Inner("Service");
        PackMap service = owner.Optional("ServiceName") ?? owner;
        var ip = new VirtualIp(service.Required("Name"), NumberOf(from), Uses: 1, from.Texts("ManualIPs") ?? []);
        if (VirtualIps.CheckManual(ip.Manual) is { } wrong)
            throw new FormatException(wrong);
        context.Claim("virtual address", $"{ip.Number}");
        if (owner.Text("Peer") is { Length: > 0 } peer)
        {
            context.Report.LeftOut.Add(ImportContext.OfPeers, peer);
        }
        else if (context.Admits(service))
        {
            context.Claim("service name", ip.Service);
            _assigned.Add(ip);
        }
    }

    public void AddFree(PackMap from)
    {
        uint number = NumberOf(from);
        if (from.Flag("IsCounter"))
            return;
        context.Claim("virtual address", $"{number}");
        _free.Add(number);
    }

    /// <summary>Holds each address once, until instances and config entries have counted their uses.</summary>
    public void Reserve()
    {
        _assigned.ForEach(context.State.Catalog.VirtualIps.Restore);
        context.State.Catalog.VirtualIps.RestoreFree(_last, _free, 0);
    }

    public void ReleaseUnused() => _assigned.ForEach(ip => context.State.Catalog.VirtualIps.Release(0, ip.Service));

    public void ReportUnused(VirtualIps kept)
    {
        foreach (VirtualIp ip in _assigned.Where(ip => kept.Find(ip.Service) is null))
            context.Report.LeftOut.Add("virtual addresses that no instance and no config entry uses", ip.Service);
    }

    /// <summary>Only instances show the range, and not its size. The numbers stay, so the same key gives the same addresses.</summary>
    public static void ReportRange(ImportContext context, ServiceRecord service)
    {
        foreach ((string tag, ServiceAddress shown) in service.TaggedAddresses ?? new SortedList<string, ServiceAddress>())
        {
            if (!tag.StartsWith(VirtualIps.Tag, StringComparison.Ordinal) || !GoAddress.TryParse(shown.Address, out IPAddress? address))
                continue;
            bool isIPv6 = Hosts.IsIPv6(shown.Address);
            // Another range may lie within the default one, so the address is compared, and not only its network.
            string name = tag.Length > VirtualIps.Tag.Length ? tag[(VirtualIps.Tag.Length + 1)..] : service.MeshDestination ?? "";
            if (context.State.Catalog.VirtualIps.Find(name) is { } ip && address.ToString() != (isIPv6 ? ip.Address6 : ip.Address))
            {
                context.Report.Attention.Add("virtual addresses of another range, which change unless the servers have Consul's "
                    + $"connect.virtual_ip_cidr_{(isIPv6 ? "v6" : "v4")}", $"{ip.Service} at {address}");
            }
        }
    }

    private uint NumberOf(PackMap from)
    {
        uint number = from.Bytes("IP") is { Length: 4 or 16 } ip ? BinaryPrimitives.ReadUInt32BigEndian(ip.AsSpan(^4)) : 0;
        if (number is 0 or > VirtualIpBatch.MaxNumber)
            throw new FormatException("its address is out of range");
        _last = Math.Max(_last, number);
        return number;
    }
}
