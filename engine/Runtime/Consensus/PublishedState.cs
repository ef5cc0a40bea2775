using System.Runtime.CompilerServices;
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
    public StateRoot Root => Loaded ?? WaitForRoot();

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
            _loaded.SetResult();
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
        StateRoot? root;
        while ((root = Loaded) is null)
            _loaded.Task.GetAwaiter().GetResult();
        return root;
    }
}
