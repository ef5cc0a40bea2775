using System.Text.RegularExpressions;
using Praetor.Core.Background;
using Praetor.Core.Filtering;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Events;

/// <summary>A local service, for event filters.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Tags">Its tags.</param>
public sealed record EventService(string Id, IReadOnlyList<string> Tags);

/// <summary>
/// The last 256 user events for this agent (http-core 8.1), oldest first. Also wakes blocking queries for new ones. Reading never blocks.
/// Thread-safe.
/// </summary>
public sealed class UserEvents(string nodeName, Func<IEnumerable<EventService>> services, TimeProvider time)
{
    /// <summary>Maximum number of stored events.</summary>
    public const int Capacity = 256;

    /// <summary>Name of the events for remote execution, which clients do not see.</summary>
    private const string RemoteExecution = "_rexec";

    private readonly Lock _gate = new();
    private readonly ChangeSignal _changed = new();
    private IReadOnlyList<UserEvent> _events = [];

    /// <summary>All stored events.</summary>
    public IReadOnlyList<UserEvent> All => Volatile.Read(ref _events);

    /// <summary>Called with events that request a remote execution. Optional; must not block.</summary>
    public Action<UserEvent>? OnRemoteExecution { get; set; }

    /// <summary>Stores an event from the pool if it is a user event for this agent.</summary>
    public void Take(PoolEvent happened)
    {
        if (!happened.Name.StartsWith(UserEvent.PoolPrefix, StringComparison.Ordinal) || UserEvent.TryDecode(happened.Payload.Span, happened.Time) is not { } taken
            || !Concerns(taken))
            return;
        if (taken.Name == RemoteExecution)
        {
            OnRemoteExecution?.Invoke(taken);
            return;
        }

        lock (_gate)
        {
            IReadOnlyList<UserEvent> now = _events;
            Volatile.Write(ref _events, [.. now.Skip(now.Count < Capacity ? 0 : 1), taken]);
        }

        _changed.Raise();
    }

    /// <summary>
    /// Returns the events with a name (all if it is empty). Waits until their index differs from <paramref name="index"/>, or the wait has
    /// passed.
    /// </summary>
    public async Task<IReadOnlyList<UserEvent>> ReadAsync(string name, ulong index, TimeSpan wait, CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            Task changed = _changed.Next;
            IReadOnlyList<UserEvent> listed = name.Length == 0 ? All : [.. All.Where(each => each.Name == name)];
            TimeSpan left = wait - time.GetElapsedTime(start);
            if (index == 0 || index != IndexOf(listed) || left <= TimeSpan.Zero)
                return listed;
            try
            {
                await changed.WithinAsync(left, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // Check again in the next iteration.
            }
        }
    }

    /// <summary>Index of a list: that of its newest event; 1 if it is empty.</summary>
    public static ulong IndexOf(IReadOnlyList<UserEvent> listed) => listed.Count == 0 ? 1 : listed[^1].Index;

    private bool Concerns(UserEvent taken)
    {
        if (taken.NodeFilter.Length > 0 && !Matches(taken.NodeFilter, nodeName))
            return false;
        return taken.ServiceFilter.Length == 0
            || services().Any(service => Matches(taken.ServiceFilter, service.Id) && (taken.TagFilter.Length == 0 || service.Tags.Any(tag => Matches(taken.TagFilter, tag))));
    }

    /// <summary>True if a pattern matches. An invalid or slow pattern matches nothing: another agent has accepted it.</summary>
    private static bool Matches(string pattern, string text)
    {
        try
        {
            return GoRegex.TryCompile(pattern, out Regex? regex, out _) && regex.IsMatch(text);
        }
        catch (RegexMatchTimeoutException)
        {
            return false;
        }
    }
}
