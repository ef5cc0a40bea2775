using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Core.Doctor;

/// <summary>Something that is wrong in a cluster, or soon will be.</summary>
/// <param name="IsCritical">The cluster fails now, or at the next step. Otherwise it is a warning.</param>
/// <param name="Topic">One of <see cref="Topics.All"/>.</param>
/// <param name="Text">What is wrong.</param>
/// <param name="Remedy">What to do.</param>
public sealed record Finding(bool IsCritical, string Topic, string Text, string Remedy)
{
    /// <summary>Begins the text for a server that the asked agent cannot call. Commands look for it.</summary>
    public const string OfServerPort = "The server port";

    /// <summary>The nodes that it concerns, as far as the caller may know them.</summary>
    public List<string> Nodes { get; } = [];

    /// <summary>Nothing is wrong, so it is not even a warning.</summary>
    public bool IsNote { get; init; }

    /// <summary>True for a warning that a member has a secret which no longer works. A critical finding needs no such mark.</summary>
    public bool IsOfDeadSecret { get; init; }

    /// <summary>Writes it as the HTTP API shows it.</summary>
    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("Severity"u8, IsCritical ? "critical" : IsNote ? "note" : "warning");
        json.Member("Topic"u8, Topic);
        json.Name("Nodes"u8);
        json.StringListOrEmpty(Nodes);
        json.Member("Text"u8, Text);
        json.Member("Remedy"u8, Remedy);
        if (IsOfDeadSecret)
            json.Member("DeadSecret"u8, true);
        json.EndObject();
    }
}

/// <summary>What findings are about. Monitoring relies on these names.</summary>
public static class Topics
{
    internal const string State = "state";
    internal const string Members = "members";
    internal const string Versions = "versions";
    internal const string Clock = "clock";
    internal const string Disk = "disk";
    internal const string Sync = "sync";
    internal const string Memory = "memory";
    internal const string Catalog = "catalog";
    internal const string Mesh = "mesh";
    internal const string Kubernetes = "kubernetes";
    internal const string Acl = "acl";
    internal const string Backups = "backups";
    internal const string Settings = "settings";
    internal const string Duties = "duties";

    /// <summary>Its findings name the servers that are missing, behind or without a vote, and all of them during an election.</summary>
    public const string Quorum = "quorum";

    /// <summary>Its findings name the members that the asked agent cannot reach, though others can.</summary>
    public const string Ports = "ports";

    /// <summary>The topics of secrets, by which a rotation is judged.</summary>
    public const string Certificates = "certificates", Tokens = "tokens", Encryption = "encryption";

    /// <summary>The move from Consul. An agent in front of Consul has no other topic.</summary>
    public const string Move = "move";

    /// <summary>All of them, in the order of findings of one severity.</summary>
    public static IReadOnlyList<string> All { get; } =
        [Quorum, State, Members, Versions, Ports, Clock, Disk, Sync, Memory, Certificates, Tokens,
            Catalog, Mesh, Kubernetes, Encryption, Acl, Backups, Settings, Duties, Move];
}

/// <summary>Collects findings. Those that say the same about several nodes become one.</summary>
internal sealed class FindingList
{
    private readonly List<Finding> _found = [];

    public void Add(bool isCritical, string topic, IEnumerable<SeenAgent> agents, string text, string remedy, bool isNote = false) =>
        Add(new Finding(isCritical, topic, text, remedy) { IsNote = isNote }, agents);

    public void Add(Finding added, IEnumerable<SeenAgent> agents)
    {
        Finding? finding = _found.Find(each => each.IsCritical == added.IsCritical && each.Text == added.Text);
        if (finding is null)
            _found.Add(finding = added);
        foreach (SeenAgent agent in agents)
        {
            if (!agent.IsHidden && finding.Nodes.Count < Thresholds.NamedNodes && !finding.Nodes.Contains(agent.Name))
                finding.Nodes.Add(agent.Name);
        }
    }

    public void Warn(string topic, IEnumerable<SeenAgent> agents, string text, string remedy) => Add(false, topic, agents, text, remedy);

    public void WarnOfDeadSecret(string topic, IEnumerable<SeenAgent> agents, string text, string remedy) =>
        Add(new Finding(IsCritical: false, topic, text, remedy) { IsOfDeadSecret = true }, agents);

    public void ReplaceRemedies(Predicate<Finding> which, string remedy)
    {
        for (int at = 0; at < _found.Count; at++)
        {
            if (which(_found[at]))
                _found[at] = _found[at] with { Remedy = remedy };
        }
    }

    public List<Finding> WorstFirst() => [.. ByTopic(isCritical: true), .. ByTopic(isCritical: false)];

    private IEnumerable<Finding> ByTopic(bool isCritical) =>
        Topics.All.SelectMany(topic => _found.Where(each => each.IsCritical == isCritical && each.Topic == topic));
}
