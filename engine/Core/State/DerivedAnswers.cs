using System.Collections.Concurrent;

namespace Praetor.Core.State;

/// <summary>
/// A bounded cache of answers that were derived from one immutable object. It is part of that object, so entries never need invalidation.
/// When it is full, new answers are not stored. Thread-safe.
/// </summary>
public sealed class DerivedAnswers
{
    /// <summary>Maximum number of entries. More distinct queries are hostile or generated, and gain nothing from sharing.</summary>
    public const int Capacity = 32;

    /// <summary>An answer with a longer key is not stored. Keys contain what clients have sent.</summary>
    public const int MaxKeyLength = 4096;

    private ConcurrentDictionary<string, object>? _answers;

    /// <summary>Number of answers.</summary>
    public int Count => _answers?.Count ?? 0;

    /// <summary>Returns the answer stored under <paramref name="key"/>, or null.</summary>
    public T? Find<T>(string key) where T : class =>
        _answers is { } answers && answers.TryGetValue(key, out object? kept) ? kept as T : null;

    /// <summary>Stores an answer. If another thread was faster, returns that thread's answer, so that all share one copy.</summary>
    public T Keep<T>(string key, T answer) where T : class
    {
        ConcurrentDictionary<string, object> answers = _answers ?? Interlocked.CompareExchange(ref _answers, new(), null) ?? _answers!;
        if (key.Length > MaxKeyLength || answers.Count >= Capacity)
            return Find<T>(key) ?? answer;
        return answers.GetOrAdd(key, answer) as T ?? answer;
    }

    /// <summary>Drops an answer, to free its memory.</summary>
    public void Remove(string key) => _answers?.TryRemove(key, out _);
}
