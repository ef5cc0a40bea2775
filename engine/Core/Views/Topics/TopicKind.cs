using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// One kind of view: which rows of a server's state belong to a name, and how an agent makes a state of them on which the same queries
/// give the same answers. Stateless.
/// </summary>
internal abstract class TopicKind
{
    /// <summary>Returns the kind; null for one of a later release.</summary>
    public static TopicKind? Of(ViewKind kind) => kind switch
    {
        ViewKind.Service => ServiceTopic.Instance,
        ViewKind.Key => KeyTopic.Instance,
        ViewKind.Prefix => PrefixTopic.Instance,
        ViewKind.Endpoints => MeshTopic.Endpoints,
        ViewKind.Ingress => MeshTopic.Ingress,
        ViewKind.ServiceTags => ServiceTagsTopic.Instance,
        ViewKind.NodeServices => NodeServicesTopic.Instance,
        ViewKind.NodeChecks => NodeChecksTopic.Instance,
        ViewKind.ConfigEntry => EntryTopic.Instance,
        ViewKind.ConfigEntries => EntryListTopic.Instance,
        ViewKind.Roots => RootsTopic.Instance,
        ViewKind.ServiceNames => ServiceNamesTopic.Instance,
        ViewKind.Node => NodeTopic.Instance,
        ViewKind.Nodes => NodeListTopic.Instance,
        ViewKind.NodeNames => NodeNamesTopic.Instance,
        ViewKind.Plan => PlanTopic.Instance,
        ViewKind.EndpointSet => EndpointSetTopic.Instance,
        ViewKind.Chain => ChainTopic.Instance,
        ViewKind.Intentions => IntentionsTopic.Instance,
        ViewKind.Access => AccessTopic.Instance,
        _ => null,
    };

    /// <summary>
    /// Returns the rights that select the rows; null if the read is refused. <see cref="Authorizer.Everything"/> stands for all rights that
    /// hide nothing, so that their agents share one encoding.
    /// </summary>
    public abstract Authorizer? RightsFor(string name, ViewRights rights);

    /// <summary>True if the rights allow the read on a server, which also has what no agent may keep.</summary>
    public virtual bool Allows(string name, ViewRights rights) => RightsFor(name, rights) is not null;

    /// <summary>Encodes a row, with at least one byte. Returns the reason if views cannot have it.</summary>
    public abstract ViewEnd Write(FieldWriter writer, object row, IRecordHeap values);

    /// <summary>Decodes what <see cref="Write"/> wrote.</summary>
    public abstract object Read(string key, ref FieldReader reader);

    /// <summary>Makes the agent's state from all rows, which are sorted by key.</summary>
    public abstract StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows);

    /// <summary>Adds the indexes of whole tables to a result of <see cref="Build"/>, if answers depend on them. Must be cheap.</summary>
    public abstract StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables);

    /// <summary>The topics of all blocking queries that a view answers.</summary>
    public abstract WatchTopic[] WatchTopicsOf(string name);
}

/// <summary>A kind whose rows are in tables. A part is a set of rows that can be read alone, such as those on one node.</summary>
internal abstract class TableTopic : TopicKind
{
    /// <summary>Reports every name whose head or rows may differ between two states, at the cost of the writes between them.</summary>
    public abstract void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed);

    /// <summary>Returns the head, without what depends on rights.</summary>
    public abstract ViewHead HeadOf(StateRoot root, string name);

    /// <summary>Adds the rows of one part, or all if that is null.</summary>
    public abstract void AddRows(StateRoot root, string name, string? part, RowList rows);

    /// <summary>True if an agent that has one row need not be sent the other.</summary>
    public virtual bool IsSame(object before, object after) => before.Equals(after);
}

/// <summary>Receives the changes of one kind. Names that nobody follows are ignored.</summary>
internal interface IChangedTopics
{
    /// <summary>The names that are followed.</summary>
    IEnumerable<string> Names { get; }

    /// <summary>The head of a name may have changed.</summary>
    void AddHead(string name);

    /// <summary>The head and one part of a name may have changed; any row if the part is null.</summary>
    void AddRows(string name, string? part);

    /// <summary>Returns the followed names that a text begins with.</summary>
    IEnumerable<string> PrefixesOf(string text);
}

/// <summary>Passes on the rows that one set of rights may read. It keeps none, because decoded rows are large. Not thread-safe.</summary>
/// <param name="rights">The rights.</param>
/// <param name="take">Takes each visible row, maybe several times, and returns a refusal.</param>
internal sealed class RowList(Authorizer rights, Func<string, object, ViewEnd> take)
{
    /// <summary>Bounds the time that a request for a view takes. For visible rows, the size of the largest view does that.</summary>
    private const int MaxHidden = 250_000;

    /// <summary>Decides what is visible.</summary>
    public Visibility Viewer { get; } = new(rights);

    /// <summary>Number of rows that were left out.</summary>
    public int Hidden { get; private set; }

    /// <summary>Set if the view cannot be followed. A kind then need not add further rows.</summary>
    public ViewEnd Refusal { get; set; }

    /// <summary>Counts a row that is not visible. Returns its argument.</summary>
    public bool Shows(bool isVisible)
    {
        if (!isVisible && ++Hidden > MaxHidden)
            Refusal = ViewEnd.TooLarge;
        return isVisible;
    }

    /// <summary>Adds a visible row. Adding it again has no effect.</summary>
    public void Add(string key, object row)
    {
        if (Refusal == ViewEnd.None)
            Refusal = take(key, row);
    }
}
