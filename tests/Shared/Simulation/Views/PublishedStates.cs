using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.Views;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Views;
using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation.Views;

/// <summary>A state that a publisher was given.</summary>
internal sealed class PublishedState(StateRoot root, IRecordHeap heap)
{
    public StateRoot Root { get; } = root;

    public IRecordHeap Heap => heap;

    /// <summary>The state in which it resolved tokens: the server goes on applying while its publisher works.</summary>
    public StateRoot Newest { get; set; } = root;
}

/// <summary>
/// All states that publishers were given. The number of each travels as the age of the leader's contact, so every delivery and every view
/// names the very state that it must equal.
/// </summary>
internal sealed class PublishedStates
{
    private readonly List<PublishedState> _states = [];
    private readonly Dictionary<(AclTables, string), ViewRights?> _rights = [];

    public PublishedState this[LeaderContact contact] => _states[(int)contact.AgeMs];

    public IReadOnlyList<PublishedState> All => _states;

    /// <summary>Resolves tokens as a server does.</summary>
    public static TokenRights RightsIn(Func<StateRoot> root) =>
        new(new StateCallers(root, "dc1", allowsByDefault: false, new ManualTime()), allowsByDefault: false, needsListRight: false);

    public LeaderContact Add(PublishedState state)
    {
        _states.Add(state);
        return new LeaderContact(true, _states.Count - 1);
    }

    public ViewRights? RightsOf(string secret, StateRoot root) => _rights.TryGetValue((root.Acl, secret), out ViewRights? known)
        ? known
        : _rights[(root.Acl, secret)] = RightsIn(() => root).Of(secret);

    /// <summary>The rights with which a publisher may have answered.</summary>
    public IEnumerable<ViewRights> RightsOf(string secret, PublishedState state) =>
        new[] { RightsOf(secret, state.Root), RightsOf(secret, state.Newest) }.OfType<ViewRights>();
}
