using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;

namespace Praetor.Core.Views.Topics;

/// <summary>One topic in the states of a server, as one caller may read it. It keeps no value. Not thread-safe.</summary>
public sealed class StateTopic
{
    private readonly TopicKind _kind;
    private readonly string _name;
    private readonly Authorizer _rights;
    private readonly PlanRequest _settings;
    private PlanAnswer[] _answers = [];
    private object? _entries;
    private ViewHead _head;

    internal StateTopic(TopicKind kind, string name, Authorizer rights, PlanRequest settings) =>
        (_kind, _name, _rights, _settings) = (kind, name, rights, settings);

    /// <summary>Changes of these may change the last result of <see cref="Read"/>.</summary>
    public WatchTopic[] WatchTopics => _kind is ComputedTopic ? [.. PlanAnswer.TopicsOf(_answers)] : _kind.WatchTopicsOf(_name);

    /// <summary>Returns the topic; null if the caller may not read it.</summary>
    /// <exception cref="ArgumentException">A state does not hide the rows of this kind, or its watches miss changes.</exception>
    public static StateTopic? Open(ViewTopic topic, Caller caller, PlanRequest settings)
    {
        TopicKind? kind = TopicKind.Of(topic.Kind);
        if (kind is not (ComputedTopic or RootsTopic or ConfigTopic or ServiceTopic))
            throw new ArgumentException($"a server cannot follow topics of the kind {topic.Kind}", nameof(topic));
        return kind.Allows(topic.Name, new ViewRights(caller, default)) ? new(kind, topic.Name, caller.Authorizer, settings) : null;
    }

    /// <summary>Returns a state in which the topic reads as it does in a view. In a list of entries, the reader hides rows.</summary>
    public StateRoot Read(StateRoot root)
    {
        root = root.VisibleTo(_rights);
        _entries = root.ConfigEntries.Version;
        if (_kind is ComputedTopic computed)
            return StateRoot.Empty with { Computed = computed.Compute(root, _name, _settings, out _answers) };
        _head = ((TableTopic)_kind).HeadOf(root, _name);
        return root;
    }

    /// <summary>True if a later state gives the last result, too.</summary>
    /// <param name="root">The state.</param>
    /// <param name="changedBits">The <see cref="WatchTopic.Bit"/> of the topics that have changed. Other instances are not read.</param>
    public bool Holds(StateRoot root, ulong changedBits)
    {
        if (_kind is TableTopic table)
            return table.HeadOf(root, _name) == _head;
        if (!PlanAnswer.Hold(_answers, root.VisibleTo(_rights), ReferenceEquals(_entries, root.ConfigEntries.Version), changedBits))
            return false;
        _entries = root.ConfigEntries.Version;
        return true;
    }
}
