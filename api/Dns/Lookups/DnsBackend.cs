using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Data that all answering loops share. Thread-safe.</summary>
/// <param name="zone">Served domains.</param>
/// <param name="agent">Node name of this agent.</param>
/// <param name="state">Provides the state to answer from.</param>
/// <param name="options">Options at the start.</param>
/// <param name="time">Clock.</param>
/// <param name="logger">Log.</param>
public sealed class DnsBackend(DnsZone zone, string agent, DnsState state, DnsOptions options, TimeProvider time, ILogger logger)
{
    private readonly LogPace _lastKnownPace = new(kinds: 1, pauseMs: 10_000);
    private volatile AnswerSettings _settings = new(options);

    /// <summary>Served domains.</summary>
    public DnsZone Zone { get; } = zone;

    /// <summary>Node name of this agent.</summary>
    public string Agent { get; } = agent;

    /// <summary>Provides the state to answer from.</summary>
    public DnsState State { get; } = state;

    /// <summary>Limits the rate of log lines about unknown tokens.</summary>
    internal LogPace LogPace { get; } = new(kinds: 1);

    /// <summary>The prepared nodes.</summary>
    internal KnownNodes Nodes { get; } = new();

    /// <summary>Clock.</summary>
    public TimeProvider Time { get; } = time;

    /// <summary>Log.</summary>
    public ILogger Logger { get; } = logger;

    /// <summary>Token of queries to this agent (acl 8); empty for the anonymous one. Secret.</summary>
    public Func<string> Token { get; init; } = static () => "";

    /// <summary>Metrics. Optional.</summary>
    public DnsMeters? Meters { get; init; }

    /// <summary>The current options.</summary>
    public AnswerSettings Settings => _settings;

    /// <summary>True if the local state may answer in place of the leader's (dns 10.1).</summary>
    internal bool MayUseLastKnown => State.HasHadLeader() && State.SinceLeader() < Settings.Options.LastKnownMaxAge;

    /// <summary>Marks a reply as one from the last known state: by its TTLs, in the log and in the metrics (dns 10.1).</summary>
    /// <param name="reply">The encoded reply.</param>
    /// <param name="questionBytes">Length of its question.</param>
    /// <param name="missing">What did not answer: leader or server.</param>
    /// <param name="age">Age of the state.</param>
    internal void MarkLastKnown(Span<byte> reply, int questionBytes, string missing, TimeSpan age)
    {
        RecordTtls.SetAll(reply, questionBytes, Settings.LastKnownTtlS);
        Meters?.AnsweredLastKnown();
        if (_lastKnownPace.MayWrite(0, (long)Time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            DnsLog.LastKnown(Logger, missing, (long)age.TotalSeconds, Settings.LastKnownTtlS, LogPace.More(leftOut));
    }

    /// <summary>Applies new options from the next query on.</summary>
    public void Reload(DnsOptions options) => _settings = new AnswerSettings(options);
}
