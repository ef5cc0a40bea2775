using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Simulation;

/// <summary>
/// An administrator who changes what tokens may do, and clients that write keys with these tokens at any server. The server decides with the product's code in
/// the state that it has applied. No write may be applied that its token did not allow in that state, as <see cref="RightsModel"/> knows it.
/// </summary>
internal sealed class SimulatedRights(Random random, Sabotage sabotage)
{
    private const int MaxDelayMs = 300;

    private static readonly string[] s_keys = ["w", "wa", "wab", "wb"];
    private static readonly string[] s_policies = ["policy-0", "policy-1", "policy-2"];
    private static readonly string[] s_roles = ["role-0", "role-1"];
    private static readonly string[] s_tokens = ["token-0", "token-1", "token-2"];
    private static readonly byte[] s_origin = [.. Enumerable.Repeat((byte)1, DeduplicationTable.OriginBytes)];

    private readonly RequestIds _numbers = new();

    /// <summary>By index of the product's state: what tokens were allowed there. The state begins with one entry.</summary>
    private readonly List<RightsModel> _history = [new(), new()];

    /// <summary>What the administrator's commands change, by their ids.</summary>
    private readonly Dictionary<long, Func<RightsModel, RightsModel>> _changes = [];
    private readonly Dictionary<long, AcceptedWrite> _accepted = [];
    private readonly List<(long AtMs, SimulatedCommand Command)> _forwarded = [];
    private readonly Dictionary<(string Server, string Token), Caller> _kept = [];

    /// <summary>Does not overlap with the ids of other clients' commands.</summary>
    private long _lastId = 1L << 41;
    private string? _wrongDenial;

    /// <summary>Number of applied writes.</summary>
    public long Allowed { get; private set; }

    /// <summary>Number of writes that servers have refused.</summary>
    public long Denied { get; private set; }

    /// <summary>A third of the runs have tokens, which take time. Runs with an unrelated sabotage have none, so that other checks must detect it.</summary>
    private readonly bool _areThere = sabotage switch
    {
        Sabotage.None => random.Next(3) == 0,
        Sabotage.CallersKept or Sabotage.ForwardedUnchecked or Sabotage.OlderRightsChecked => true,
        _ => false,
    };

    /// <summary>The administrator and the clients do something now and then.</summary>
    public void Act(long nowMs, List<SimulatedServer> servers, Action<SimulatedServer, SimulatedCommand> propose)
    {
        if (!_areThere)
            return;
        if (random.Next(40) == 0 && Leader() is { } leader)
            Change(leader, NowOf(leader, nowMs), propose);
        if (random.Next(40) == 0 && servers[random.Next(servers.Count)] is { IsUp: true } server && server.PausedUntilMs <= nowMs)
            Write(server, nowMs, propose);
        foreach ((_, SimulatedCommand late) in _forwarded.FindAll(late => late.AtMs <= nowMs))
        {
            if (Leader() is { } other)
                propose(other, late);
        }

        _forwarded.RemoveAll(late => late.AtMs <= nowMs);

        SimulatedServer? Leader() => servers.Find(each => each.Leads && each.PausedUntilMs <= nowMs);
    }

    /// <summary>A server has applied a command. The first one to do so shows what it changes, and whether it was allowed.</summary>
    public void Applied(SimulatedServer server, SimulatedCommand command, bool succeeded)
    {
        if (command.Product is null || server.State.Product.Root.Index < _history.Count)
            return;
        RightsModel before = _history[^1];
        _history.Add(succeeded && _changes.TryGetValue(command.Id, out Func<RightsModel, RightsModel>? change) ? change(before) : before);
        if (!succeeded || !_accepted.TryGetValue(command.Id, out AcceptedWrite? write))
            return;
        Allowed++;
        string writer = WriterOf(command.Product);
        if (writer != write.Token || !_history[write.Index].MayWrite(writer, write.Key, write.Time))
            throw new InvalidOperationException($"forbidden write: {writer} wrote {write.Key}, which {write.Server} had accepted from {write.Token} at index {write.Index}");
    }

    /// <summary>Servers that deny too much would pass all other checks.</summary>
    public void CheckDenials()
    {
        if (_wrongDenial is not null)
            throw new InvalidOperationException(_wrongDenial);
    }

    private void Write(SimulatedServer server, long nowMs, Action<SimulatedServer, SimulatedCommand> propose)
    {
        var write = new AcceptedWrite(server.Id, (int)server.State.Product.Root.Index, NowOf(server, nowMs), Pick(s_tokens), Pick(s_keys));
        if (Authorized(server, write) is not { } accepted)
        {
            Denied++;
            if (_history[write.Index].MayWrite(write.Token, write.Key, write.Time))
                _wrongDenial ??= $"wrong denial: {write.Server} denied {write.Token} to write {write.Key} at index {write.Index}";
            return;
        }

        using (accepted)
        {
            _accepted[++_lastId] = write;
            if (server.Leads)
                propose(server, new SimulatedCommand(_lastId, 0, 0, null, accepted.Span.ToArray()));
            else
                Forward(accepted, nowMs);
        }
    }

    /// <summary>What an endpoint does with a write: the command for the log, or null if the caller may not send it.</summary>
    private CommandBuffer? Authorized(SimulatedServer server, AcceptedWrite write)
    {
        server.Time.Now = write.Time;
        Caller caller;
        try
        {
            caller = server.Callers.ResolveAsync(SecretOf(write.Token), CancellationToken.None).AsTask().GetAwaiter().GetResult();
        }
        catch (UnknownTokenException)
        {
            return null;
        }

        if (sabotage == Sabotage.CallersKept && !_kept.TryAdd((server.Id, write.Token), caller))
            caller = _kept[(server.Id, write.Token)];
        var command = new SetKey(System.Text.Encoding.UTF8.GetBytes(write.Key), 0, casIndex: null);
        bool isUnchecked = sabotage == Sabotage.ForwardedUnchecked && !server.Leads;
        return isUnchecked || command.MissingRight(caller.Authorizer, server.State.Product.Root) is null ? command.EncodeFor(caller.AccessorId) : null;
    }

    /// <summary>Sends a write to the leader once or repeatedly. Much may have changed until it arrives.</summary>
    private void Forward(CommandBuffer accepted, long nowMs)
    {
        (long number, long settled) = _numbers.Begin();
        using CommandBuffer forwarded = new ForwardedCommand(s_origin, number, settled, accepted.Span).Encode();
        var command = new SimulatedCommand(_lastId, 0, 0, null, forwarded.Span.ToArray());
        for (int attempts = random.Next(1, 4); attempts > 0; attempts--)
            _forwarded.Add((nowMs + random.Next(MaxDelayMs), command));
        _numbers.End(number);
    }

    /// <summary>One change by the administrator, or the leader's deletion of expired tokens.</summary>
    private void Change(SimulatedServer leader, DateTimeOffset now, Action<SimulatedServer, SimulatedCommand> propose)
    {
        AclTables tables = leader.State.Product.Root.Acl;
        string policy = Pick(s_policies);
        string role = Pick(s_roles);
        string token = Pick(s_tokens);
        // The state refuses links of tokens to what does not exist.
        string[] policies = Some(s_policies, id => tables.FindPolicy(id) is not null);
        string[] roles = Some(s_roles, id => tables.FindRole(id) is not null);
        string[] expired = [.. tables.Expiring().TakeWhile(each => each.IsExpired(now)).Select(static each => each.AccessorId)];
        switch (tables.FindToken(token) is null ? int.MaxValue : random.Next(14))
        {
            case 0:
                Propose(new DeletePolicy(policy).Encode(), rights => rights with { Policies = rights.Policies.Remove(policy) });
                break;
            case 1:
                Propose(new DeleteRole(role).Encode(), rights => rights with { Roles = rights.Roles.Remove(role) });
                break;
            case 2:
                Propose(new DeleteTokens([token]).Encode(), rights => rights with { Tokens = rights.Tokens.Remove(token) });
                break;
            case 3 or 4 when expired.Length > 0:
                Propose(new DeleteTokens(expired).Encode(), rights => rights with { Tokens = rights.Tokens.RemoveRange(expired) });
                break;
            case <= 5:
                Propose(new SetRole(new AclRole { Id = role, Name = role, PolicyIds = policies }, AclWrite.Put).Encode(), rights => rights with { Roles = rights.Roles.SetItem(role, policies) });
                break;
            case <= 9:
                SetPolicy(tables.FindPolicy(policy), policy);
                break;
            default:
                SetToken(tables.FindToken(token), token);
                break;
        }

        void SetPolicy(AclPolicyRecord? existing, string id)
        {
            KeyRule[] rules = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => new KeyRule(Pick(s_keys), random.Next(4) != 0, Pick(["read", "write", "write", "write", "deny"])))];
            rules = [.. rules.DistinctBy(static rule => (rule.Label, rule.IsPrefix))];
            var given = new AclPolicyRecord { Id = id, Name = id, Rules = string.Join('\n', rules) };
            bool isElsewhere = random.Next(8) == 0;
            if (isElsewhere)
                given = given with { Datacenters = ["dc2"] };
            // Administrators switch a policy off by moving its rules to the description.
            bool isOff = existing is not null && random.Next(4) == 0;
            if (isOff)
                given = existing! with { Description = existing.Description + existing.Rules, Rules = "" };
            Propose(new SetPolicy(given, AclWrite.Put).Encode(), rights => rights with { Policies = rights.Policies.SetItem(id, isOff || isElsewhere ? [] : rules) });
        }

        void SetToken(AclToken? existing, string id)
        {
            DateTimeOffset? end = existing is null && random.Next(2) == 0 ? now + TimeSpan.FromMilliseconds(random.Next(200, 3000)) : null;
            var given = new AclToken { AccessorId = id, SecretId = SecretOf(id), PolicyIds = policies, RoleIds = roles, ExpirationTime = end, CreateTime = now };
            Propose(new SetToken(given, existing is null ? AclWrite.Create : AclWrite.Update).Encode(),
                rights => rights with { Tokens = rights.Tokens.SetItem(id, new ModelToken(policies, roles, existing is null ? end : rights.Tokens[id].End)) });
        }

        void Propose(CommandBuffer command, Func<RightsModel, RightsModel> change)
        {
            using (command)
            {
                _changes[++_lastId] = change;
                propose(leader, new SimulatedCommand(_lastId, 0, 0, null, command.Span.ToArray()));
            }
        }
    }

    /// <summary>Accessor in the header of a command, which may be forwarded.</summary>
    private static string WriterOf(ReadOnlySpan<byte> command)
    {
        if (command[0] == (byte)CommandKind.Forwarded)
        {
            var forwarded = new FieldReader(command[1..]);
            command = command[^ForwardedCommand.Read(ref forwarded).Command.Length..];
        }

        var header = new FieldReader(command[1..]);
        header.Take(sizeof(long));
        return header.Text();
    }

    private static string SecretOf(string token) => $"secret of {token}";

    private static DateTimeOffset NowOf(SimulatedServer server, long nowMs) => DateTimeOffset.UnixEpoch + TimeSpan.FromMilliseconds(server.ClockOf(nowMs));

    private string Pick(string[] from) => from[random.Next(from.Length)];

    private string[] Some(string[] from, Func<string, bool> exists) => [.. from.Where(id => exists(id) && random.Next(3) != 0)];

    /// <summary>A write that a client has sent to a server.</summary>
    /// <param name="Server">The server.</param>
    /// <param name="Index">Index of the product's state that the server had applied.</param>
    /// <param name="Time">The server's time.</param>
    /// <param name="Token">Accessor of the client's token.</param>
    /// <param name="Key">The key.</param>
    private sealed record AcceptedWrite(string Server, int Index, DateTimeOffset Time, string Token, string Key);
}
