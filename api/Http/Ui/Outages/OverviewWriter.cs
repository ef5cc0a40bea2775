using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Writes the worst of what fails, and its causes (ui 2.1). The size of that does not follow the size of the outage.</summary>
/// <param name="root">The state, as the reader may see it.</param>
/// <param name="mesh">Knows the callers of services.</param>
/// <param name="changes">Since when checks have their status.</param>
/// <param name="roomBytes">Memory for the work.</param>
internal sealed class OverviewWriter(StateRoot root, MeshCalls mesh, RecentChanges changes, long roomBytes)
{
    /// <summary>Most causes, and most nodes or services of one harm.</summary>
    private const int MaxListed = 20;

    /// <summary>Most services that are down.</summary>
    private const int MaxDown = 200;

    /// <summary>Most names in one line.</summary>
    private const int MaxNames = 30;

    private static readonly string[] s_harms = ["down", "partly", "warning", "maintenance"];

    private readonly Failures _local = new(root.Catalog, roomBytes);

    public void Write(GoJsonWriter json)
    {
        List<Cause> causes = new CauseFinder(root, _local).Find(), listed = [.. causes.Take(MaxListed)];
        var naming = new List<MeshCall>();
        json.BeginObject();
        json.Name("causes"u8);
        json.ObjectList(listed, cause =>
        {
            if (WriteCause(json, cause) is { } owner)
                naming.AddRange(cause.Services.Where(each => each != owner).Select(each => new MeshCall(each.Name, owner.Name)));
        });
        json.Member("moreCauses"u8, causes.Count - listed.Count);
        json.MemberIfTrue("lacksMemory"u8, _local.LacksInstances);
        WriteServices(json, naming.ToLookup(static each => each.Destination, static each => each.Source));
        WriteNodes(json, [.. listed.SelectMany(static cause => cause.Members).OfType<NodeFailure>()]);
        json.EndObject();
    }

    private static void WriteNames(GoJsonWriter json, string name, IEnumerable<string> names)
    {
        json.Name(name);
        json.StringListOrEmpty([.. names.Take(MaxNames)]);
    }

    private static void WriteRank(GoJsonWriter json, int rank, IEnumerable<string> callers)
    {
        json.Member("rank"u8, rank);
        json.Member("callerCount"u8, callers.Count());
        WriteNames(json, "callers", callers);
    }

    /// <summary>Writes how many of each harm are not listed.</summary>
    private static void WriteMore(GoJsonWriter json, string name, Func<Harm, int> countOf)
    {
        json.Name(name);
        json.BeginObject();
        foreach (Harm harm in Enum.GetValues<Harm>())
        {
            json.Name(s_harms[(int)harm]);
            json.Number(countOf(harm));
        }

        json.EndObject();
    }

    /// <summary>Returns the failing service whose address the outputs of the cause name, if there is one.</summary>
    private HurtService? WriteCause(GoJsonWriter json, Cause cause)
    {
        (string Text, string? OtherAddress)? output = cause.SharedOutput();
        HurtService? owner = output?.OtherAddress is { } address ? OwnerOf(address) : null;
        List<string> nodes = [.. cause.Members.Select(static member => member.Node.Name).Distinct()];
        json.Member("text"u8, cause.Text);
        json.Member("output"u8, output?.Text ?? "");
        json.MemberIfNotEmpty("addressOf"u8, owner?.Name ?? "");
        json.MemberIfNotEmpty("meta"u8, cause.Meta is var (key, value) ? $"{key}:{value}" : "");
        json.Member("since"u8, cause.Since(member => changes.SinceOf(member.Check)));
        json.Member("instances"u8, cause.Instances);
        json.Member("nodeCount"u8, nodes.Count);
        WriteNames(json, "nodes", nodes);
        json.Member("serviceCount"u8, cause.Services.Count);
        json.Member("downCount"u8, cause.DownServices);
        WriteNames(json, "services", cause.Services.OrderBy(static each => (each.Harm, -each.LostShare)).Select(static each => each.Name));
        return owner;
    }

    /// <summary>Finds the failing service at an address with a port, or behind its name in DNS.</summary>
    private HurtService? OwnerOf(string address)
    {
        int colon = address.LastIndexOf(':');
        if (colon < 0 || !int.TryParse(address.AsSpan(colon + 1), out int port))
            return null;
        string host = address[..colon].Trim('[', ']');
        return host.Split(".service.") is [var labels, _]
            ? _local.Services.FirstOrDefault(each => each.Name.Equals(labels.Split('.')[^1], StringComparison.OrdinalIgnoreCase))
            : _local.Instances.Find(each => each.Port == port && each.Address == host)?.Service ?? OnLostNode(host, port);
    }

    private HurtService? OnLostNode(string host, int port) => root.Catalog.NodesByAddress(host)
        .SelectMany(node => root.Catalog.ServicesOfNode(node.Name)).Where(static each => each.Address.Length == 0)
        .Concat(root.Catalog.ServicesByAddress(host))
        .Where(each => each.Port == port && _local.Nodes.Exists(node => node.Harm == Harm.Down && node.Node.Name == each.Node))
        .Select(each => _local.ServiceOf(each.Name)).FirstOrDefault();

    /// <param name="json">Where to.</param>
    /// <param name="naming">By service, the failing ones whose outputs name its address.</param>
    private void WriteServices(GoJsonWriter json, ILookup<string, string> naming)
    {
        IEnumerable<(HurtService Service, string Peer)> imported = AllCatalogs.Names(root).Skip(1)
            .SelectMany(peer => new Failures(root.OfPeer(peer).Catalog, roomBytes: 0).Services.Select(service => (service, peer)));
        ILookup<Harm, (HurtService Service, string Peer)> byHarm = _local.Services.Select(static service => (Service: service, Peer: ""))
            .Concat(imported).ToLookup(static each => each.Service.Harm);
        var down = new DownServices(root, mesh, changes, _local, naming);
        int RankOf((HurtService Service, string Peer) each) => each.Peer.Length > 0 ? 0 : down.RankOf(each.Service.Name);
        int DependentsOf((HurtService Service, string Peer) each) =>
            each.Peer.Length > 0 ? 0 : down.Callers[each.Service.Name].Union(naming[each.Service.Name]).Count();
        static int MaxOf(Harm harm) => harm == Harm.Down ? MaxDown : MaxListed;

        // Without a rank, what others depend on comes first. The index of the check stands for its time, which costs more to find.
        IEnumerable<(HurtService Service, string Peer)> listed = Enum.GetValues<Harm>().SelectMany(harm => byHarm[harm]
            .OrderBy(each => RankOf(each) is > 0 and int rank ? rank : int.MaxValue)
            .ThenByDescending(each => (DependentsOf(each), each.Service.LostShare, each.Service.Worst.ModifyIndex))
            .Take(MaxOf(harm)));
        json.Name("services"u8);
        json.ObjectList(listed, each =>
        {
            WriteService(json, each.Service, each.Peer, down.CheckOf(each.Service));
            json.Member("dependents"u8, DependentsOf(each));
            WriteRank(json, RankOf(each), each.Peer.Length > 0 ? [] : down.Callers[each.Service.Name]);
        });

        // Services without instances have a list of their own.
        json.Name("gone"u8);
        json.ObjectList(down.Gone.Take(MaxDown), name =>
        {
            json.Member("name"u8, name);
            WriteRank(json, down.RankOf(name), down.Callers[name]);
        });
        int moreGone = Math.Max(0, down.Gone.Count - MaxDown);
        WriteMore(json, "moreServices", harm => Math.Max(0, byHarm[harm].Count() - MaxOf(harm)) + (harm == Harm.Down ? moreGone : 0));
    }

    /// <summary>The names are those of the topic <c>services</c>.</summary>
    private void WriteService(GoJsonWriter json, HurtService service, string peer, CheckRecord why)
    {
        ServiceVariant first = service.Variants[0];
        string?[] flags =
        [
            first.ConnectNative ? "native" : null,
            ServiceKinds.IsGateway(first.Kind) ? "gateway" : null,
            EndpointSummary.Of(root.OfPeer(peer).Catalog, service.Name) is { HasProxy: true } ? "proxy" : null,
        ];
        json.Member("name"u8, service.Name);
        json.Member("kind"u8, first.Kind);
        json.Member("peer"u8, peer);
        json.Member("instances"u8, service.Instances);
        json.Member("warning"u8, service.Warning);
        json.Member("critical"u8, service.Critical);
        json.Member("maintenance"u8, service.Maintenance);
        WriteNames(json, "flags", flags.OfType<string>());
        json.Member("since"u8, InstanceStatus.SinceOf(why, changes));
        json.Member("why"u8, InstanceStatus.WhyOf(why, []));
    }

    /// <summary>Writes the deciding check of nodes that no listed cause has. The names are those of the topic <c>failing</c>.</summary>
    private void WriteNodes(GoJsonWriter json, HashSet<NodeFailure> ofCauses)
    {
        List<NodeFailure> listed = [.. _local.Nodes.Where(node => !ofCauses.Contains(node)).GroupBy(static node => node.Harm)
            .SelectMany(static same => same.OrderByDescending(static node => node.Check.ModifyIndex).Take(MaxListed))];
        json.Name("nodes"u8);
        json.ObjectList(listed, node =>
        {
            json.Member("node"u8, node.Node.Name);
            json.Member("check"u8, node.Check.CheckId);
            json.Member("name"u8, node.Check.Name);
            json.Member("status"u8, node.Check.Status);
            json.Member("since"u8, changes.SinceOf(node.Check));
            json.Member("output"u8, InstanceStatus.OutputOf(node.Check));
        });
        WriteMore(json, "moreNodes", harm => _local.Nodes.Count(node => node.Harm == harm) - listed.Count(node => node.Harm == harm));
    }
}
