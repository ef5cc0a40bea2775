using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>One agent and one server without a network between them.</summary>
internal sealed class DirectStream
{
    private readonly Queue<(ViewCall Call, byte[] Answer)> _answers = new();
    private readonly TokenRights _rights;
    private readonly int? _pieceBytes;
    private ulong _streams;

    public DirectStream(long maxBytes = 64 << 20, bool hasTokens = false, StateHarness? state = null, int? pieceBytes = null)
    {
        _pieceBytes = pieceBytes;
        State = state ?? new();
        _rights = hasTokens
            ? PublishedStates.RightsIn(() => State.Root)
            : new TokenRights(null, allowsByDefault: true, needsListRight: false);
        Follower = new Follower(new ViewBudget(maxBytes), TokenRights.Decode, () => ++_streams);
        Publisher = new Publisher(State.Heap, _rights.Of, RandomLog.Planning, pieceBytes: _pieceBytes) { OnDropped = Drops.Add };
    }

    public StateHarness State { get; }

    public Publisher Publisher { get; private set; }

    public Follower Follower { get; }

    public List<StreamDrop> Drops { get; } = [];

    public string ClusterId { get; set; } = "cluster";

    /// <summary>What the publisher is given in place of the newest state.</summary>
    public StateRoot? OlderRoot { get; set; }

    public bool ConfirmsBarriers { get; set; } = true;

    public long NowMs { get; set; }

    public DateTimeOffset Now { get; set; }

    /// <summary>The bytes of all answers so far.</summary>
    public List<byte> Sent { get; } = [];

    /// <summary>The length of the longest answer so far.</summary>
    public int LongestAnswer { get; private set; }

    /// <summary>Changes each call on its way.</summary>
    public Func<ViewCall, ViewCall> Rewrite { get; init; } = static call => call;

    public View Follow(ViewKind kind, string name, string token = "") => Follower.Follow(token, new ViewTopic(kind, name), NowMs);

    public StateRoot RootOf(View view) => Assert.NotNull(Follower.Read(view)).Root;

    /// <summary>Lets the server see the present. The agent reads nothing.</summary>
    public void Advance()
    {
        Publisher.Advance(new ServerNow(OlderRoot ?? State.Root, ClusterId, new LeaderContact(true, 0), NowMs, Now));
        Publisher.Tick();
    }

    /// <summary>Passes calls and answers until the agent waits. Returns the bytes that the server has sent meanwhile.</summary>
    public int Settle()
    {
        int before = Sent.Count;
        Advance();
        do
        {
            Exchange();
        }
        while (_answers.Count > 0);
        return Sent.Count - before;
    }

    /// <summary>Gives the agent its answers, and the server the calls that follow from them.</summary>
    public void Exchange()
    {
        while (_answers.TryDequeue(out (ViewCall Call, byte[] Answer) next))
            Follower.OnAnswer(next.Call, next.Answer, NowMs);
        while (Follower.NextCall(NowMs) is { } call)
            Publisher.Take("agent", Rewrite(ViewCall.Decode(call.Encode())), ConfirmsBarriers, answer => Send(call, answer));
    }

    /// <summary>Loses the answers that are on their way. The agent gives their calls up after a long wait.</summary>
    public void TimeOut()
    {
        NowMs += 2 * Publisher.PulseMs;
        while (_answers.TryDequeue(out (ViewCall Call, byte[] Answer) lost))
            Follower.OnFailure(lost.Call, NowMs);
    }

    /// <summary>Ends the stream. The next one is with a server that knows nothing of it.</summary>
    public void ChangeServer()
    {
        NowMs += 1000;
        Publisher.CloseAll();
        Publisher = new Publisher(State.Heap, _rights.Of, RandomLog.Planning, pieceBytes: _pieceBytes);
    }

    private void Send(ViewCall call, byte[] answer)
    {
        Sent.AddRange(answer);
        LongestAnswer = Math.Max(LongestAnswer, answer.Length);
        _answers.Enqueue((call, answer));
    }
}
