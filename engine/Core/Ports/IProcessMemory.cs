namespace Praetor.Core.Ports;

/// <summary>The managed heap, for a store whose pages have no account. Thread-safe.</summary>
public interface IProcessMemory
{
    /// <summary>True while the store must take no further page.</summary>
    bool IsShort();

    /// <summary>Frees all that the collector holds back, after it has refused a page. This stops all threads for a while.</summary>
    void ReleaseFreed();
}
