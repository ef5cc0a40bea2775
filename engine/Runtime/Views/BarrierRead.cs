using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Views;

/// <summary>A read that waits for its barrier. It continues on its event loop, or without one on the thread pool.</summary>
internal sealed class BarrierRead(View view, long barrier, EventLoop? loop)
    : TaskCompletionSource<ViewContent?>(loop is null ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None)
{
    private ViewContent? _content;

    /// <summary>Resumes the reader if its barrier holds or has failed. The reader never runs within this call.</summary>
    public bool TryResume()
    {
        if (view.End == ViewEnd.None && view.Follower.FailedBarrier < barrier)
        {
            if (view.Follower.Progress.Barrier < barrier || view.Content is not { IsCurrent: true } current)
                return false;
            _content = current;
        }

        if (loop is null)
            Complete();
        else
            loop.Post(static read => ((BarrierRead)read!).Complete(), this);
        return true;
    }

    private void Complete() => SetResult(_content);
}
