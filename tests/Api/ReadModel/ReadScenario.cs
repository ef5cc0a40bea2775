using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Tests.Simulation;
using Praetor.Tests.Simulation.Views;
using Praetor.Tests.State;
using Praetor.Tests.State.Rows;
using Praetor.Tests.Support;

namespace Praetor.Tests.ReadModel;

/// <summary>One seed: a catalog changes, and the same few questions go to its server and to the views of a client agent.</summary>
internal sealed class ReadScenario
{
    private const int Rounds = 20;
    private const int StandingQuestions = 6;

    private readonly int _seed;
    private readonly Random _random;
    private readonly StateHarness _state;
    private readonly DirectStream _stream;
    private readonly RuledCallers _callers;
    private readonly RandomWrites _writes;
    private readonly RandomQuestions _questions;
    private readonly AskedAgent _server;
    private readonly AskedAgent _client;
    private readonly Dictionary<(string Token, ViewTopic Topic), View> _views = [];
    private readonly List<(ModelQuestion Question, Moment Moment)> _late = [];
    private (byte[] Snapshot, CatalogModel Model)? _saved;
    private string _doing = "filling";

    public ReadScenario(int seed)
    {
        (_seed, _random) = (seed, new Random(seed));
        // Changes are noted from 8 instances on, and a build is long from 65.
        int instances = _random.OneIn(20) ? _random.Next(150, 400) : _random.Any(1, 3, 8, 12, 20, 30, 40, 66, 90);
        long budgetBytes = _random.Any(0, 500 * instances, 5000 * instances, 64 << 20, 64 << 20);
        _state = new StateHarness(WatchedRowHeap.Settings(budgetBytes));
        _stream = new DirectStream(hasTokens: true, state: _state);
        ModelToken[] tokens = [ModelToken.Wide, .. _random.GetItems(ModelToken.Narrow, 2).Distinct()];
        Array.ForEach(tokens, token => token.StoreIn(_state));
        _callers = new RuledCallers(tokens.ToDictionary(token => token.Name, token => token.Rules));
        _writes = new RandomWrites(_state.Machine, _random, instances);
        _questions = new RandomQuestions(_random, tokens);
        (_server, _client) = (new AskedAgent(_random), new AskedAgent(_random));
    }

    /// <summary>Runs before each question, to count it or to plant a fault.</summary>
    public Action<ModelQuestion, Moment>? BeforeAsking { get; init; }

    /// <exception cref="SimulationException">An answer differs from the model's.</exception>
    public async Task RunAsync()
    {
        int round = 0;
        try
        {
            _writes.Fill();
            ModelQuestion[] standing = [.. Enumerable.Range(0, StandingQuestions).Select(_ => _questions.Next())];
            for (round = 1; round <= Rounds; round++)
                await PlayRoundAsync(standing);
        }
        catch (Exception found)
        {
            string again = $"see it again: PRAETOR_SIM_FROM={_seed} PRAETOR_SIM_SEEDS=1";
            throw new SimulationException($"seed {_seed}, round {round}, {_doing}: {found.Message}\n{again}", found);
        }
    }

    private async Task PlayRoundAsync(ModelQuestion[] standing)
    {
        _doing = "writing";
        _writes.Change(_random.OneIn(30) ? 80 : _random.Any(0, 1, 1, 1, 1, 2, 3, 10));
        Disturb();
        _stream.Settle();
        if (_random.OneIn(4))
            standing[_random.Next(standing.Length)] = _questions.Next();
        _random.Shuffle(standing);
        foreach (ModelQuestion question in standing)
        {
            if (_random.OneIn(2))
                await AskNowOrLateAsync(question, new(_server, _state.Root, _writes.Model, _callers.CallerOf(question.Token.Name)!));
            if (_random.OneIn(2) && InView(question) is { } viewed)
                await AskNowOrLateAsync(question, viewed);
        }

        while (_late.Count > 0 && _random.OneIn(3))
        {
            int at = _random.Next(_late.Count);
            await AskAsync(_late[at].Question, _late[at].Moment);
            _late.RemoveAt(at);
        }
    }

    private void Disturb()
    {
        switch (_random.Next(50))
        {
            case 0:
                _state.Machine.Restore(new MemoryStream(_state.Snapshot()), new ChangeSet());
                break;
            case 1 or 2 when _saved is { } saved:
                // The indexes after the snapshot come again, with other rows.
                _state.Machine.Restore(new MemoryStream(saved.Snapshot), new ChangeSet());
                _writes.Model = saved.Model;
                _stream.ChangeServer();
                _stream.Follower.StartOver();
                break;
            case 1 or 2:
                _saved = (_state.Snapshot(), _writes.Model);
                break;
            case 3:
                _stream.ChangeServer();
                break;
            case 4:
                _state.Catalog.Budget.EvictAll();
                break;
            case 5:
                _callers.Forget();
                break;
            case 6:
                // The next writes free the rows of the collected roots, and fill their slots again.
                GC.Collect(1);
                break;
        }
    }

    /// <summary>Null if the agent would forward the question.</summary>
    private Moment? InView(ModelQuestion question)
    {
        if (question.Topic is not { } topic)
            return null;
        if (!_views.TryGetValue((question.Token.Name, topic), out View? view) || view.End != ViewEnd.None)
        {
            _views[(question.Token.Name, topic)] = view = _stream.Follow(topic.Kind, topic.Name, question.Token.Name);
            view.AddWaiter();
            _stream.Settle();
        }

        // A server refuses the view of a hidden node, and of a service with a hidden check at a visible instance.
        if (question.Token != ModelToken.Wide && view.End == (topic.Kind == ViewKind.NodeChecks ? ViewEnd.Rights : ViewEnd.Unsupported))
            return null;
        ViewContent content = view.Content ?? throw new InvalidOperationException($"{topic} has no content: {view.End}");
        // Views use the budget of the process, which other tests share. So only their own caches are evicted.
        if (_random.OneIn(20))
            content.Root.Catalog.ByName.Groups.Scan([]).Values().ToList().ForEach(group => group.Keeper.Evict());
        return new(_client, content.Root, _writes.Model, content.Rights.Caller, view);
    }

    /// <summary>A slow reader comes with an older root, after others have moved the caches on.</summary>
    private async Task AskNowOrLateAsync(ModelQuestion question, Moment moment)
    {
        if (_random.OneIn(10))
            _late.Add((question, moment));
        else
            await AskAsync(question, moment);
    }

    private async Task AskAsync(ModelQuestion question, Moment moment)
    {
        string age = ReferenceEquals(moment.Model, _writes.Model) ? "" : ", older root";
        _doing = $"{question} ({(moment.View is null ? "server" : "view")}, token {question.Token.Name}{age})";
        BeforeAsking?.Invoke(question, moment);
        if (await question.AskAsync(moment, _random) is { } fault)
            Assert.Fail(fault);
    }
}
