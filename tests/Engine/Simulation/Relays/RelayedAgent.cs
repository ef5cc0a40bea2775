using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>An agent with a real <see cref="Follower"/> of the far datacenter. It checks its views after each event.</summary>
internal sealed class RelayedAgent
{
    private readonly RelayWorld _world;
    private readonly string _name;
    private readonly Dictionary<View, Question> _views = [];
    private readonly List<(View View, long Barrier, long Committed)> _reads = [];
    private int _relay;

    public RelayedAgent(RelayWorld world, string name)
    {
        (_world, _name, _relay) = (world, name, world.Agents.Count % world.Relays.Count);
        var budget = new ViewBudget(64 << 20);
        Follower = new Follower(budget, TokenRights.Decode, () => (ulong)world.Random.NextInt64()) { Datacenter = "far", PatienceMs = 0 };
    }

    public Follower Follower { get; }

    /// <summary>Until then it reaches no server.</summary>
    public long CutUntilMs { get; set; }

    /// <summary>Returns the view for a question, or begins one.</summary>
    public View Follow(Question question, bool waits = true)
    {
        Question there = _world.LocalTokens.Contains(question.Token) ? question with { Token = "" } : question;
        if (_views.Keys.FirstOrDefault(each => each.Token == question.Token && each.Topic == question.Topic) is { } known)
            return known;
        _world.Far.Questions.Add(there);
        View view = Follower.Follow(question.Token, question.Topic, _world.NowMs);
        _views[view] = there;
        if (waits)
            view.AddWaiter();
        Run();
        return view;
    }

    /// <summary>A program makes a read that must see all that is committed now.</summary>
    public void Read(BarrierKind barrier)
    {
        if (_views.Count == 0)
            return;
        _reads.Add((_world.AnyOf([.. _views.Keys]), Follower.AskBarrier(barrier), _world.Far.Log.Root.ClientIndex));
        Run();
    }

    /// <summary>Its next call goes to another server.</summary>
    public void Move() => _relay = (_relay + 1) % _world.Relays.Count;

    public void Stop()
    {
        Follower.EndAll(ViewEnd.Idle);
        Run();
    }

    /// <summary>All has worked for a while, and the last write is a moment ago.</summary>
    public void CheckConvergence()
    {
        if (_reads.Count > 0)
            throw new InvalidOperationException($"no convergence: barrier {_reads[0].Barrier} has no answer");
        foreach ((View view, Question question) in _views)
        {
            if (Follower.Read(view) is not { IsCurrent: true } content
                || _world.Far.TruthAt(_world.Far.Log.Root.ClientIndex, question)?.Allows(TruthOf(content), view.Topic.Kind) != true)
                throw new InvalidOperationException($"no convergence: {view.Topic}");
            _world.Count("converged");
        }
    }

    private static Truth TruthOf(ViewContent content) => new(content.Rights.Hash,
        content.Rows.ToDigest().Aggregate(static (sum, bucket) => sum + bucket), content.Rows.Head.HasHidden, content.Rows.Head.Index);

    private void Run()
    {
        while (Follower.NextCall(_world.NowMs) is { } call)
        {
            int relay = _relay;
            _world.Call(call, 2, () => _world.NowMs < CutUntilMs, _name, _world.Relays[relay], (pushed, grant) =>
            {
                Follower.OnPush(call, pushed, grant, _world.NowMs);
                if (_relay != relay)
                    grant(Credit.Leave);
                Run();
            }, answer =>
            {
                if (answer is null && _relay == relay)
                    Move();
                Follower.OnAnswer(call, answer ?? [], _world.NowMs);
                Run();
            });
        }

        Follower.TakeChanged();
        foreach ((View view, Question question) in _views)
            Check(view, question);
        _reads.RemoveAll(read => IsAnswered(read.View, read.Barrier, read.Committed));
    }

    /// <summary>The rows are compared as they are encoded, so a hidden one counts as wrong.</summary>
    private void Check(View view, Question question)
    {
        if (view.End != ViewEnd.None && _views.Remove(view))
            _world.Count($"{view.End}");
        if (Follower.Read(view) is not { } content)
            return;
        (Truth had, Truth? truth) = (TruthOf(content), _world.Far.TruthAt(content.Progress.Index, question));
        if (truth?.Allows(had, view.Topic.Kind) != true)
            throw new InvalidOperationException($"wrong view: {view.Topic} at index {content.Progress.Index} has\n{had}, not\n{truth}");
        _world.Count(had.HasHidden ? "with hidden rows" : "compared");
    }

    private bool IsAnswered(View view, long barrier, long committed)
    {
        if (view.End != ViewEnd.None || Follower.FailedBarrier >= barrier)
            return true;
        if (Follower.Read(view) is not { IsCurrent: true } content || content.Progress.Barrier < barrier)
            return false;
        if (content.Progress.Index < committed)
            throw new InvalidOperationException($"stale read: index {content.Progress.Index} after a barrier asked at {committed}");
        _world.Count("confirmed");
        return true;
    }
}
