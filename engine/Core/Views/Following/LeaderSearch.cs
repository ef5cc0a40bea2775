namespace Praetor.Core.Views.Following;

/// <summary>What an agent asks a server about its leader. The answer is a <see cref="LeaderAnswer"/>. Wire format.</summary>
public enum LeaderQuestion : byte
{
    /// <summary>The server answers at once.</summary>
    Now = 0,

    /// <summary>The server answers when it has lost its leader, or after <see cref="LeaderSearch.WatchMs"/>.</summary>
    Watch = 1,

    /// <summary>The agent has found a leader elsewhere. The server ends the requests that it holds for lack of one.</summary>
    Release = 2,
}

/// <summary>
/// Decides when an agent leaves its server: that one has lost its leader, and another has one. In an election no server has one, so the
/// agent stays. Wait for <see cref="PauseMs"/>, ask the server at <see cref="Place"/>, and pass on the answer. Pure; not thread-safe.
/// </summary>
public sealed class LeaderSearch
{
    /// <summary>Longest time that a server holds <see cref="LeaderQuestion.Watch"/>.</summary>
    public const int WatchMs = 60_000;

    /// <summary>Time for an answer, besides that.</summary>
    public const int AnswerMs = 1000;

    private static readonly Backoff s_withoutLeader = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(2));
    private static readonly Backoff s_withoutAnswer = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));

    private int _rounds;

    /// <summary>The place of the next server to ask in the agent's order. The server in use has place 0.</summary>
    public int Place { get; private set; }

    /// <summary>The next question.</summary>
    public LeaderQuestion Question => Place == 0 ? LeaderQuestion.Watch : LeaderQuestion.Now;

    /// <summary>Time to wait before it.</summary>
    public long PauseMs { get; private set; }

    /// <summary>Returns true if the agent must move to the server that has answered. That ends the search.</summary>
    /// <param name="contact">The answer; null if none has arrived.</param>
    /// <param name="servers">Number of living servers.</param>
    public bool OnAnswer(LeaderContact? contact, int servers)
    {
        if (Place > 0 && contact is { IsRecent: true })
            return true;
        if (Place == 0 && contact is not { IsLost: true })
        {
            _rounds = contact is null ? _rounds + 1 : 0;
            PauseMs = (long)s_withoutAnswer.After(Math.Max(_rounds, 1)).TotalMilliseconds;
            return false;
        }

        Place = Place + 1 < servers ? Place + 1 : 0;
        PauseMs = Place > 0 ? 0 : (long)s_withoutLeader.After(++_rounds).TotalMilliseconds;
        return false;
    }
}
