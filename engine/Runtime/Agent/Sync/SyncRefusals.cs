using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>Logs what the catalog refuses, and counts what it refuses for a missing right (acl 9). Thread-safe.</summary>
internal sealed class SyncRefusals(ILogger logger, Meter? meter)
{
    private const string TokenAdvice = "give this agent a token that may write its node: acl set-agent-token agent TOKEN";

    private readonly Dictionary<(string Kind, string Action), Counter<long>?> _blocked =
        new (string Kind, string Action)[]
        {
            ("node", "registration"), ("service", "registration"), ("service", "deregistration"), ("check", "registration"), ("check", "deregistration"),
        }.ToDictionary(static sync => sync, sync => meter?.CreateCounter<long>($"acl.blocked.{sync.Kind}.{sync.Action}"));

    /// <summary>Handles one refusal. Returns true if the token lacks a right or does not exist.</summary>
    /// <param name="kind">node, service or check.</param>
    /// <param name="action">registration or deregistration.</param>
    /// <param name="id">Id of the node, service or check.</param>
    /// <param name="refusal">Answer of the catalog.</param>
    public bool Handle(string kind, string action, string id, RequestFailure refusal)
    {
        if (!refusal.IsOfToken)
        {
            AgentLog.SyncRefused(logger, kind, id, GoQuote.Quote(refusal.Text));
            return false;
        }

        _blocked[(kind, action)]?.Add(1);
        if (kind == "node")
            AgentLog.NodeBlocked(logger, id, refusal.Text, TokenAdvice);
        else
            AgentLog.SyncBlocked(logger, $"{char.ToUpperInvariant(kind[0])}{kind[1..]} {action}", kind, id, GoQuote.Quote(refusal.Text));
        return true;
    }
}
