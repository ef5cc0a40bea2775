using System.Runtime.CompilerServices;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// The root that readers get. There is none while a follower that lacks the memory for two states loads its leader's snapshot. The apply
/// loop writes; any thread reads.
/// </summary>
internal sealed class PublishedState(StateRoot first)
{
    private StateRoot? _root = first;

    /// <summary>Of the released root, only what <see cref="Index"/> and <see cref="Authority"/> need.</summary>
    private volatile StateRoot _remains = StateRoot.Empty;
    private volatile TaskCompletionSource _loaded = new();

    /// <summary>The newest root; null while it is released.</summary>
    public StateRoot? Loaded => Volatile.Read(ref _root);

    /// <summary>
    /// The newest root. While it is released this blocks, because any stand-in would give wrong answers. Requests and timers look at
    /// <see cref="Loaded"/> first, so few threads get that far.
    /// </summary>
    /// <exception cref="ServerStoppedException">The snapshot could not be loaded.</exception>
    /// <exception cref="NoLeaderException">It is released, and this is an event loop or inside <see cref="NoStateWait"/>.</exception>
    public StateRoot Root => Loaded ?? WaitForRoot();

    /// <summary>The newest root, for a reader that holds an older one. It must not wait for the load, which waits for it.</summary>
    /// <exception cref="NoLeaderException">The root is released.</exception>
    public StateRoot RootAtOnce => Loaded ?? throw new NoLeaderException();

    /// <summary>The last applied index. It never blocks, and never goes back.</summary>
    public long Index => (Loaded ?? _remains).Index;

    /// <summary>The certificate authority, which connections need before any request. It never blocks.</summary>
    public CertificateAuthority Authority => (Loaded ?? _remains).CertificateAuthority;

    /// <summary>Publishes the root after a batch.</summary>
    public void Publish(StateRoot root)
    {
        bool wasReleased = _root is null;
        Volatile.Write(ref _root, root);
        if (wasReleased)
            _loaded.TrySetResult();
    }

    /// <summary>Lets go of the root until the next one is published.</summary>
    public void Release()
    {
        _remains = new StateRoot { Index = Index, CertificateAuthority = Authority };
        _loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _root, null);
    }

    /// <summary>Ends all waits, because no root will come.</summary>
    public void Fail(Exception cause) => _loaded.TrySetException(new ServerStoppedException(cause));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private StateRoot WaitForRoot()
    {
        if (EventLoop.Current is not null || NoStateWait.IsActive)
            return RootAtOnce;
        StateRoot? root;
        while ((root = Loaded) is null)
            _loaded.Task.GetAwaiter().GetResult();
        return root;
    }
}

/// <summary>Until it is disposed, this thread gets a <see cref="NoLeaderException"/> where it would wait for a released state.</summary>
public readonly ref struct NoStateWait : IDisposable
{
    [ThreadStatic]
    private static bool s_isActive;

    internal static bool IsActive => s_isActive;

    /// <summary>Begins such a section. They do not nest.</summary>
    public static NoStateWait Begin()
    {
        s_isActive = true;
        return default;
    }

    /// <inheritdoc/>
    public void Dispose() => End();

    private static void End() => s_isActive = false;
}
