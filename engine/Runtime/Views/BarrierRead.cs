using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Views;

/// <summary>A read that waits for its barrier. It continues on its event loop, or without one on the thread pool.</summary>
internal sealed class BarrierRead(View view, long barrier, EventLoop? loop)
    : TaskCompletionSource<ViewContent?>(loop is null ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None)
{
    /// <summary>A server sends so much again sooner than a slow link ends a long delivery.</summary>
    private const int SmallViewBytes = 256 * 1024;

    private ViewContent? _content;
    private bool _hasWaited;

    /// <summary>Resumes the reader if its barrier holds or has failed. The reader never runs within this call.</summary>
    public bool TryResume()
    {
        if (view.End == ViewEnd.None && view.Follower.FailedBarrier < barrier)
        {
            if (view.Follower.Progress.Barrier < barrier || view.Content is not { IsCurrent: true } current)
                return false;
            _content = current;
        }

        Resume();
        return true;
    }

    /// <summary>Called regularly while a long answer arrives. The second time, the reader of a small view is sent to a server.</summary>
    public bool TryGiveUp()
    {
        bool givesUp = _hasWaited && view.Content is { Bytes: <= SmallViewBytes };
        _hasWaited = true;
        if (givesUp)
            Resume();
        return givesUp;
    }

    private void Resume()
    {
        if (loop is null)
            Complete();
        else
            loop.Post(static read => ((BarrierRead)read!).Complete(), this);
    }

    private void Complete() => SetResult(_content);
}
