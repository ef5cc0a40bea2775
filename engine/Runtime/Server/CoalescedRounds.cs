namespace Praetor.Runtime.Server;

/// <summary>
/// Combines questions to another server into calls. A question that arrives during a call joins the next one, because its answer must be
/// newer than the question. Thread-safe.
/// </summary>
/// <param name="options">For the task of each answer.</param>
internal sealed class CoalescedRounds<TQuestion, TAnswer>(TaskCreationOptions options = TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>Limits the length of one call.</summary>
    private const int MaxQuestions = 1024;

    private readonly Lock _gate = new();
    private readonly Queue<Round> _rounds = new();
    private Round? _last;
    private bool _isAsking;

    /// <summary>Adds a question to the next round.</summary>
    /// <param name="question">The question.</param>
    /// <param name="place">Position of the question in its round.</param>
    /// <param name="mustAsk">True if no call is running. The caller must then take rounds and ask them until none is left.</param>
    public Round Add(TQuestion question, out int place, out bool mustAsk)
    {
        lock (_gate)
        {
            if (_last is null || _last.Questions.Count == MaxQuestions)
                _rounds.Enqueue(_last = new Round(options));
            _last.Questions.Add(question);
            place = _last.Questions.Count - 1;
            mustAsk = !_isAsking;
            _isAsking = true;
            return _last;
        }
    }

    /// <summary>Returns the next round to ask, or null. After null, the next <see cref="Add"/> sets <c>mustAsk</c>.</summary>
    public Round? TakeNext()
    {
        lock (_gate)
        {
            _isAsking = _rounds.TryDequeue(out Round? round);
            if (round == _last)
                _last = null;
            return round;
        }
    }

    /// <summary>The questions of one call.</summary>
    internal sealed class Round(TaskCreationOptions options)
    {
        public List<TQuestion> Questions { get; } = [];

        public TaskCompletionSource<TAnswer> Answer { get; } = new(options);
    }
}
