using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Gossip;

/// <summary>Result of a key ring operation on all members (http-core 10.1).</summary>
/// <param name="Members">Number of members asked.</param>
/// <param name="Keys">Number of members with each key.</param>
/// <param name="PrimaryKeys">Number of members that use each key as primary.</param>
/// <param name="Messages">Errors, by member.</param>
public sealed record KeyRingReport(int Members, IReadOnlyDictionary<string, int> Keys, IReadOnlyDictionary<string, int> PrimaryKeys, IReadOnlyDictionary<string, string> Messages)
{
    /// <summary>Summary of the errors; null without errors.</summary>
    public string? Error => Messages.Count == 0 ? null : $"{Messages.Count}/{Members} nodes reported failure";
}

/// <summary>A key ring operation on all alive members of a pool, including this one (gossip-raft 3.4).</summary>
public static class KeyRingOperation
{
    /// <summary>Sends the operation to all members that are not skipped, and waits for them. The caller has checked the token.</summary>
    public static async Task<KeyRingReport> RunAsync(GossipLoop pool, KeyRingAction action, ReadOnlyMemory<byte> key,
        Func<string, bool> isSkipped, string serverId, string accessorId, CancellationToken cancellation)
    {
        byte[] request = KeyRingExchange.Request(action, key, serverId);
        Member[] members =
            [.. pool.Members.Where(member => member.Status is MemberStatus.Alive or MemberStatus.Leaving && !isSkipped(member.Name))];
        var report = new Answers();
        pool.KeyExchange.SetRunning(request, true);
        try
        {
            await Task.WhenAll(members.Select(AskAsync)).ConfigureAwait(false);
        }
        finally
        {
            pool.KeyExchange.SetRunning(request, false);
        }

        return new KeyRingReport(members.Length, report.Keys, report.PrimaryKeys, report.Messages);

        async Task AskAsync(Member member)
        {
            try
            {
                ValueTask<ReadOnlyMemory<byte>> answer = member.Name == pool.Name
                    ? pool.KeyExchange.AnswerAsync(accessorId.Length > 0 ? $"accessor:{accessorId}" : "api", request, true, cancellation)
                    : pool.AskKeyRingAsync(new IPEndPoint(GoAddress.Parse(member.Addr), member.Port), request, cancellation);
                report.Take(await answer.ConfigureAwait(false));
            }
            catch (PacketExchangeException refused)
            {
                report.Failed(member.Name, refused.Message);
            }
        }
    }

    /// <summary>Collects the answers.</summary>
    private sealed class Answers
    {
        private readonly Lock _gate = new();

        public SortedDictionary<string, int> Keys { get; } = new(StringComparer.Ordinal);

        public SortedDictionary<string, int> PrimaryKeys { get; } = new(StringComparer.Ordinal);

        public SortedDictionary<string, string> Messages { get; } = new(StringComparer.Ordinal);

        public void Take(ReadOnlyMemory<byte> answer)
        {
            IReadOnlyList<string> keys = KeyRingExchange.Keys(answer.Span);
            lock (_gate)
            {
                foreach (string key in keys)
                    Keys[key] = Keys.GetValueOrDefault(key) + 1;
                if (keys.Count > 0)
                    PrimaryKeys[keys[0]] = PrimaryKeys.GetValueOrDefault(keys[0]) + 1;
            }
        }

        public void Failed(string member, string reason)
        {
            lock (_gate)
                Messages[member] = reason;
        }
    }
}
