using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Views;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Follows the names of all services or of all nodes while unknown ones are asked for often. Thread-safe.</summary>
/// <param name="views">The agent's views.</param>
/// <param name="kind">The kind of list.</param>
/// <param name="absencesNeeded">So many unknown names within two minutes begin the view, or keep it from becoming idle.</param>
/// <param name="time">Clock.</param>
internal sealed class NameList(ViewFollower views, ViewKind kind, int absencesNeeded, TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private volatile View? _view;
    private long _firstAt;
    private int _absences;

    /// <summary>The last view that was begun. It may have ended, or belong to an earlier token.</summary>
    public View? View => _view;

    /// <summary>Counts a question whose name was not found.</summary>
    public void NoteAbsence(string token)
    {
        lock (_gate)
        {
            if (_absences == 0 || time.GetElapsedTime(_firstAt) > s_period)
                (_absences, _firstAt) = (0, time.GetTimestamp());
            if (++_absences < absencesNeeded)
                return;
            _absences = 0;
        }

        _view = views.Find(token, new ViewTopic(kind, ""), willRepeat: true, waits: false);
    }
}
