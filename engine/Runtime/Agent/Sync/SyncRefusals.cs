using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>What a request to the catalog is about.</summary>
internal sealed record SyncSubject(string Kind, string Id)
{
    public const string Node = "node";
    public const string Service = "service";
    public const string Check = "check";

    public static SyncSubject Of(LocalService service) => new(Service, service.Record.Id);

    public static SyncSubject Of(LocalCheck check) => new(Check, check.Record.CheckId);
}

/// <summary>The last request about a subject, which the catalog has refused.</summary>
/// <param name="Subject">The service or check.</param>
/// <param name="Action">registration or deregistration.</param>
/// <param name="Text">The answer.</param>
internal sealed record SyncRefusal(SyncSubject Subject, string Action, string Text)
{
    /// <summary>The catalog may say something better than the checks, and the agent token cannot change that.</summary>
    public bool IsLeftHealthy { get; init; }
}

/// <summary>
/// Logs what the catalog refuses, counts what it refuses for a missing right (acl 9), and remembers both until it accepts. Thread-safe.
/// </summary>
internal sealed class SyncRefusals(ILogger logger, Meter? meter, ChangeSignal? news = null)
{
    /// <summary>Refused deregistrations outlive what they are about, so nothing else bounds them.</summary>
    private const int MaxKept = 4096;

    private const string TokenAdvice = "give this agent a token that may write its node: acl set-agent-token agent TOKEN";

    // Counter acl.blocked.{node,service,check}.registration: Registrations of this agent that the servers refused for lack of rights.
    // Counter acl.blocked.{service,check}.deregistration: Deregistrations of this agent that the servers refused for lack of rights.
    private readonly Dictionary<(string Kind, string Action), Counter<long>?> _blocked =
        new (string Kind, string Action)[]
        {
            ("node", "registration"), ("service", "registration"), ("service", "deregistration"), ("check", "registration"), ("check", "deregistration"),
        }.ToDictionary(static sync => sync, sync => meter?.CreateCounter<long>($"acl.blocked.{sync.Kind}.{sync.Action}"));

    private readonly ConcurrentDictionary<SyncSubject, SyncRefusal> _kept = new();

    /// <summary>The refusals that last.</summary>
    public ICollection<SyncRefusal> Lasting => _kept.Values;

    /// <summary>The catalog has accepted a request, or needs none.</summary>
    public void Forget(SyncSubject subject) => _kept.TryRemove(subject, out _);

    /// <summary>Notes the outcome of a <see cref="Demotion"/>: null, or why it has failed.</summary>
    public void NoteLeftHealthy(SyncSubject subject, RequestFailure? refusal)
    {
        if (refusal is not null)
        {
            AgentLog.LeftHealthy(logger, subject.Kind, subject.Id, GoQuote.Quote(refusal.Text));
            Keep((_kept.GetValueOrDefault(subject) ?? new(subject, "registration", refusal.Text)) with { IsLeftHealthy = true });
        }
        else if (_kept.TryGetValue(subject, out SyncRefusal? kept))
        {
            Keep(kept with { IsLeftHealthy = false });
        }
    }

    /// <summary>Handles one refusal. Returns true if the token lacks a right or does not exist.</summary>
    /// <param name="subject">The node, service or check.</param>
    /// <param name="action">registration or deregistration.</param>
    /// <param name="refusal">Answer of the catalog.</param>
    public bool Handle(SyncSubject subject, string action, RequestFailure refusal)
    {
        (string kind, string id) = subject;
        // The leader registers the node as well, so its refusal changes no status.
        if (kind != SyncSubject.Node)
            Keep(new(subject, action, refusal.Text) { IsLeftHealthy = _kept.GetValueOrDefault(subject) is { IsLeftHealthy: true } });
        if (!refusal.IsOfToken)
        {
            AgentLog.SyncRefused(logger, kind, id, GoQuote.Quote(refusal.Text));
            return false;
        }

        _blocked[(kind, action)]?.Add(1);
        if (kind == SyncSubject.Node)
            AgentLog.NodeBlocked(logger, id, refusal.Text, TokenAdvice);
        else
            AgentLog.SyncBlocked(logger, $"{char.ToUpperInvariant(kind[0])}{kind[1..]} {action}", kind, id, GoQuote.Quote(refusal.Text));
        return true;
    }

    private void Keep(SyncRefusal refusal)
    {
        if (_kept.ContainsKey(refusal.Subject) || _kept.Count < MaxKept)
            _kept[refusal.Subject] = refusal;
        news?.Raise();
    }
}
