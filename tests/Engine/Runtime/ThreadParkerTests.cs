using Praetor.Runtime;
using Praetor.Runtime.Consensus;

namespace Praetor.Tests.Runtime;

/// <summary>No wake-up is lost, whichever side comes first.</summary>
public class ThreadParkerTests
{
    private readonly ThreadParker _parker = new();

    [Fact]
    public void An_early_wake_up_is_remembered_once()
    {
        _parker.Unpark();
        _parker.Unpark();
        Assert.True(_parker.Park());
        Assert.False(_parker.Park(1));
    }

    [Fact]
    public void Park_returns_false_after_its_timeout()
    {
        Assert.False(_parker.Park(1));
        Assert.False(_parker.Park(0));
    }

    [Fact]
    public void A_sleeping_thread_is_woken()
    {
        bool woken = false;
        var sleeper = new Thread(() =>
        {
            while (!_parker.Park())
            {
            }

            woken = true;
        });
        sleeper.Start();
        _parker.Unpark();
        Assert.True(sleeper.Join(TimeSpan.FromSeconds(30)));
        Assert.True(woken);
    }

    [Slow]
    [Fact]
    public void No_wake_up_is_lost_in_a_hundred_thousand_handovers()
    {
        var back = new ThreadParker();
        const int rounds = 100_000;
        int ball = 0;
        var other = new Thread(() =>
        {
            for (int i = 0; i < rounds; i++)
            {
                while (Volatile.Read(ref ball) != 2 * i + 1)
                    _parker.Park();
                Volatile.Write(ref ball, 2 * i + 2);
                back.Unpark();
            }
        });
        other.Start();
        for (int i = 0; i < rounds; i++)
        {
            Volatile.Write(ref ball, 2 * i + 1);
            _parker.Unpark();
            while (Volatile.Read(ref ball) != 2 * i + 2)
                back.Park();
        }

        Assert.True(other.Join(TimeSpan.FromSeconds(30)));
    }
}
