using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Gossip;

/// <summary>
/// Writes a pool's notes to the log. Any host that reaches the port can cause most of them. Therefore each kind is logged at most once a
/// second, with a count, and names are quoted. Not thread-safe.
/// </summary>
internal sealed class PoolLog(ILogger log)
{
    private static readonly int s_kinds = Enum.GetValues<GossipNoteKind>().Length;

    // A busy host misses some datagrams, and a host that has moved conflicts with its old address for a while. Both are more patient.
    private readonly DutyState _datagrams = new("gossip over UDP") { Patience = TimeSpan.FromMinutes(2), Lapse = TimeSpan.FromSeconds(20) };
    private readonly DutyState _names = new("unique names") { Patience = TimeSpan.FromMinutes(3), Lapse = TimeSpan.FromMinutes(1) };

    private readonly LogPace _pace = new(s_kinds);
    private readonly GossipNote[] _last = new GossipNote[s_kinds];

    public void Write(in GossipNote note, long nowMs)
    {
        _last[(int)note.Kind] = note;
        if (_pace.MayWrite((int)note.Kind, nowMs, out long leftOut))
            Write(note, LogPace.More(leftOut));
    }

    /// <summary>Logs the number of omitted messages once their second is over.</summary>
    public void TellOfMore(long nowMs)
    {
        for (int kind = 0; kind < s_kinds; kind++)
        {
            if (_pace.MayTellOfMore(kind, nowMs, out long leftOut))
                Write(_last[kind], LogPace.More(leftOut - 1));
        }
    }

    private void Write(in GossipNote note, string more)
    {
        string name = GoQuote.Name(note.Name);
        switch (note.Kind)
        {
            case GossipNoteKind.Suspected:
                GossipLog.Suspected(log, name, more);
                break;
            case GossipNoteKind.DeclaredFailed:
                GossipLog.DeclaredFailed(log, name, note.Detail, more);
                break;
            case GossipNoteKind.Refuted:
                GossipLog.Refuted(log, more);
                break;
            case GossipNoteKind.Conflict:
                GossipLog.Conflict(log, name, note.Detail, more);
                _names.Set("two hosts use the name of one member; the log has their addresses");
                break;
            case GossipNoteKind.TooManyMembers:
                GossipLog.TooManyMembers(log, name, more);
                break;
            case GossipNoteKind.StreamOnly:
                GossipLog.StreamOnly(log, name, more);
                _datagrams.Set("members answer probes only over TCP; the log names them");
                break;
            case GossipNoteKind.WrongTarget:
                GossipLog.WrongTarget(log, name, note.Detail, more);
                break;
            case GossipNoteKind.NotAdmitted:
                GossipLog.NotAdmitted(log, note.Detail, more);
                break;
            case GossipNoteKind.ExchangeFailed:
                GossipLog.ExchangeFailed(log, name, note.Detail, more);
                break;
            case GossipNoteKind.ExchangeRefused:
                GossipLog.ExchangeRefused(log, name, note.Detail, more);
                break;
            case GossipNoteKind.Stranger:
                GossipLog.Stranger(log, name, note.Detail, more);
                break;
        }
    }
}
