namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>How well a table is copied from the primary datacenter. Thread-safe.</summary>
/// <param name="table">Name of the table.</param>
/// <param name="datacenter">The other datacenter.</param>
public sealed class ReplicationStatus(string table, string datacenter)
{
    private Facts _facts = new(0, null, null, "");

    /// <summary>Name of the table.</summary>
    public string Table => table;

    /// <summary>Index of the primary datacenter up to which the table has been copied; 0 before.</summary>
    public long Index => Volatile.Read(ref _facts).Index;

    /// <summary>Time of the last copy or comparison; null before.</summary>
    public DateTimeOffset? LastSuccess => Success?.Wall;

    /// <summary>Time of the last failure; null without one.</summary>
    public DateTimeOffset? LastError => Volatile.Read(ref _facts).Error;

    /// <summary>Text of the last failure.</summary>
    public string LastErrorMessage => Volatile.Read(ref _facts).Message;

    /// <summary>True if the last round has succeeded.</summary>
    public bool HasWorked => Volatile.Read(ref _facts).HasWorked;

    internal string Datacenter => datacenter;

    internal Moment? Success => Volatile.Read(ref _facts).Success;

    internal void Succeeded(long index, Moment now) =>
        Volatile.Write(ref _facts, _facts with { Index = index, Success = now, HasWorked = true });

    internal void Failed(string message, DateTimeOffset now) =>
        Volatile.Write(ref _facts, _facts with { Error = now, Message = message, HasWorked = false });

    internal void Reset() => Volatile.Write(ref _facts, new Facts(0, null, null, ""));

    private sealed record Facts(long Index, Moment? Success, DateTimeOffset? Error, string Message, bool HasWorked = false);
}
