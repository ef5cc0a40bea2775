namespace Praetor.Core.Mesh.Xds;

/// <summary>What one stream knows about one name.</summary>
internal sealed class TrackedResource(string name)
{
    /// <summary>Equals no version: the proxy may have any, or none.</summary>
    public const string Unknown = "";

    /// <summary>Holds two flags, because a ninth byte would cost each entry of each stream eight.</summary>
    private Traits _traits;

    [Flags]
    private enum Traits : byte
    {
        None = 0,
        Inherited = 1,
        Marked = 2,
    }

    public string Name { get; set; } = name;

    /// <summary>What the proxy should have.</summary>
    public XdsResource? Wanted { get; set; }

    /// <summary>The version that the proxy has, or null.</summary>
    public string? Held { get; set; }

    /// <summary>The proxy has accepted some version, which works on while it refuses others. <see cref="Unknown"/> does not tell.</summary>
    public bool IsAtWork { get; set; }

    /// <summary>Why the proxy has refused <see cref="Wanted"/>.</summary>
    public string? Refusal { get; set; }

    /// <summary>Its place among those that are due, or among those that are refused.</summary>
    public LinkedListNode<TrackedResource>? Place { get; set; }

    /// <summary>The proxy has subscribed to it by name.</summary>
    public bool IsNamed { get; set; }

    /// <summary>It has left the configuration, but something at the proxy may still point to it.</summary>
    public bool IsRetired { get; set; }

    /// <summary>The proxy waits for it, changed or not: it has just subscribed, or got the parent.</summary>
    public bool IsOwed { get; set; }

    /// <summary>It was refused together with others, and has not yet been offered alone.</summary>
    public bool IsSuspect { get; set; }

    /// <summary>It is part of a response that has no answer yet.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>It was not sent since the proxy asked for it, or since it came into the configuration.</summary>
    public bool IsUnsent { get; set; } = true;

    /// <summary>The proxy has it from an earlier stream, perhaps in another version.</summary>
    public bool IsInherited
    {
        get => (_traits & Traits.Inherited) != 0;
        set => _traits = value ? _traits | Traits.Inherited : _traits & ~Traits.Inherited;
    }

    /// <summary>The version that the proxy has, or was last sent, has the mark of its intentions.</summary>
    public bool IsMarked
    {
        get => (_traits & Traits.Marked) != 0;
        set => _traits = value ? _traits | Traits.Marked : _traits & ~Traits.Marked;
    }

    public bool Differs => Wanted is null ? Held is not null && !IsRetired : Held != Wanted.Version;

    public void MoveTo(LinkedList<TrackedResource>? queue)
    {
        if (Place?.List == queue)
            return;
        Place?.List!.Remove(Place);
        Place = queue?.AddLast(this);
    }
}
