namespace Praetor.Runtime.Server;

/// <summary>Lets the process learn of the death of its server before anything is allocated, because a full heap may be the cause.</summary>
public static class ServerDeath
{
    /// <summary>Gets the cause, and may end the process. Null unless the process ends with its server.</summary>
    public static Action<Exception>? Witness { get; set; }
}
