using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;

namespace Praetor.Tests.Simulation.Views;

/// <summary>Pushes to one agent, which reads and grants only when a test says so.</summary>
public sealed class CreditTests
{
    private readonly DirectStream _stream = new();
    private readonly Queue<byte[]> _pushed = [];
    private readonly List<byte[]> _answers = [];
    private readonly Queue<byte> _grants = [];
    private readonly View _view;
    private readonly ViewCall _waiting;
    private bool _isFull;
    private bool _isDiscarding;

    public CreditTests()
    {
        Write("first");
        _view = _stream.Follow(ViewKind.Key, "k");
        ViewCall first = _stream.Follower.NextCall(0)!;
        _stream.Publisher.Take("agent", first, isConfirmed: true, answer => _stream.Follower.OnAnswer(first, answer, 0));
        _stream.Publisher.Take("agent", _waiting = _stream.Follower.NextCall(0)!, isConfirmed: false, _answers.Add, Push);
    }

    [Fact]
    public void Pushes_stop_with_the_credit_and_a_grant_brings_the_rest_at_once()
    {
        WriteMany();
        Assert.Equal(Credit.Window, _pushed.Count);

        Read();

        Assert.Single(_pushed);
        Read();
        Assert.Equal(_stream.State.Index, _view.Content?.Progress.Index);
    }

    [Fact]
    public void Grants_do_not_add_up_beyond_the_window()
    {
        _stream.Publisher.Grant("agent", Push, byte.MaxValue);

        WriteMany();

        Assert.Equal(Credit.Window, _pushed.Count);
    }

    [Fact]
    public void Pushes_that_overtake_an_answer_earn_no_credit_before_it()
    {
        _stream.Follower.AskBarrier(BarrierKind.Default);
        ViewCall asking = _stream.Follower.NextCall(0)!;
        _stream.Publisher.Take("agent", asking, isConfirmed: true, _answers.Add);
        WriteMany();
        Read();
        Assert.Empty(_pushed);

        _stream.Follower.OnAnswer(asking, _answers[0], 0);

        Assert.Equal(Credit.Window, _grants.Sum(static credit => credit));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_idle_stream_lasts_only_while_its_agent_grants(bool grants)
    {
        while ((_stream.NowMs += 1000) < 10 * Publisher.SilenceMs)
        {
            _stream.Advance();
            if (grants)
                Read();
        }

        Assert.Equal(grants ? [] : [StreamDrop.NoCredit], _stream.Drops);
        Assert.Equal(grants ? 1 : 0, _stream.Publisher.Views);
    }

    [Fact]
    public void A_full_connection_ends_the_stream()
    {
        _isFull = true;

        Write("second");

        Assert.Equal([StreamDrop.Unsent], _stream.Drops);
        Assert.Empty(Assert.Single(_answers));
    }

    [Fact]
    public void A_long_delivery_is_the_answer_of_the_call()
    {
        Write(new string('x', Credit.MaxPushBytes));

        Assert.Empty(_pushed);
        Assert.True(Assert.Single(_answers).Length > Credit.MaxPushBytes);
    }

    [Fact]
    public void An_agent_without_views_leaves_at_the_next_push()
    {
        _stream.Follower.EndAll(ViewEnd.Idle);
        Write("second");

        Read();

        Assert.Equal((0, 0), (_stream.Publisher.Agents, _stream.Drops.Count));
    }

    [Fact]
    public void A_push_allocates_nothing()
    {
        // The least of several rounds, for the reason in AllocatedBytes.
        (_isDiscarding, long bytes) = (true, long.MaxValue);
        for (int round = 0; round < 6; round++)
        {
            _stream.State.Put("k", $"{round}");
            var now = new ServerNow(_stream.State.Root, _stream.ClusterId, default, 0, default);
            _stream.Publisher.Advance(now, maxAgents: 0);
            Assert.True(_stream.Publisher.HasBacklog);
            long before = GC.GetAllocatedBytesForCurrentThread();
            _stream.Publisher.Advance(now);
            bytes = Math.Min(bytes, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, bytes);
    }

    private bool Push(ReadOnlySpan<byte> delivery)
    {
        if (!_isDiscarding)
            _pushed.Enqueue(delivery.ToArray());
        return !_isFull;
    }

    private void Write(string value)
    {
        _stream.State.Put("k", value);
        _stream.Advance();
    }

    private void WriteMany()
    {
        for (int i = 0; i < 3 * Credit.Window; i++)
            Write($"{i}");
    }

    private void Read()
    {
        while (_pushed.TryDequeue(out byte[]? delivery))
            _stream.Follower.OnPush(_waiting, delivery, _grants.Enqueue, _stream.NowMs);
        while (_grants.TryDequeue(out byte credit))
            _stream.Publisher.Grant("agent", Push, credit);
    }
}
