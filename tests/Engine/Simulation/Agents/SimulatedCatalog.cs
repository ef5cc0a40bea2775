using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>The servers as one state machine, with the product's rights. Calls may be late, fail, or lose their answer.</summary>
internal sealed class SimulatedCatalog : ICatalogAccess
{
    /// <summary>The leader's duties use it.</summary>
    private const string NoToken = "";

    private readonly StateHarness _state = new();
    private readonly Random _random;
    private readonly TimeProvider _time;
    private int _tokens;

    public SimulatedCatalog(Random random, TimeProvider time)
    {
        (_random, _time) = (random, time);
        Callers = new StateCallers(() => Root, "dc1", allowsByDefault: false, time);
    }

    public StateCallers Callers { get; }

    public StateRoot Root => _state.Root;

    /// <summary>False if the servers refuse every demotion, so that an agent token can only deregister a service.</summary>
    public bool Demotes { get; init; }

    /// <summary>Calls are late, and answers get lost.</summary>
    public bool IsUnreliable { get; set; }

    public bool HasLeader { get; set; } = true;

    /// <summary>Called after each write.</summary>
    public Action? Written { get; set; }

    public void Apply(CommandBuffer command) => Assert.Null(_state.Apply(command).Refusal);

    /// <summary>Creates a token with a policy of its own. Secret and policy have one id, which is returned.</summary>
    public string NewToken(string rules, TimeSpan? life = null)
    {
        string id = $"token-{++_tokens}";
        SetRules(id, rules);
        var token = new AclToken { AccessorId = $"of-{id}", SecretId = id, PolicyIds = [id], ExpirationTime = _time.GetUtcNow() + life };
        Apply(new SetToken(token, AclWrite.Create).Encode());
        return id;
    }

    public void SetRules(string token, string rules) =>
        Apply(new SetPolicy(new AclPolicyRecord { Id = token, Name = token, Rules = rules }, AclWrite.Put).Encode());

    public void DeleteToken(string token) => _state.Apply(new DeleteTokens([$"of-{token}"]).Encode());

    public async ValueTask<NodeReading> ReadNodeAsync(
        string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation)
    {
        await TravelAsync(cancellation);
        NodeReading reading = ServerCatalogAccess.Reading(Root, (await CallerAsync(token)).Authorizer, node);
        await TravelAsync(cancellation);
        return reading;
    }

    public async ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation)
    {
        RequestFailure? refusal = await WriteAsync(request, token, cancellation);
        return Demotes && refusal is { Kind: FailureKind.Denied } && Callers.CallerOf(token) is { } caller
            && ServerCatalogAccess.StatusUpdateOf(Root.Catalog, caller.Authorizer, request) is { } update
            ? Write(update)
            : refusal;
    }

    public ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation) =>
        WriteAsync(request, token, cancellation);

    private async ValueTask<RequestFailure?> WriteAsync<T>(T command, string token, CancellationToken cancellation)
        where T : IClientCommand<T>
    {
        await TravelAsync(cancellation);
        try
        {
            Caller caller = await CallerAsync(token);
            caller.RefuseIfMissing(command.MissingRight(caller.Authorizer, Root));
        }
        catch (PermissionDeniedException denied)
        {
            return denied.ToFailure();
        }

        RequestFailure? refusal = Write(command);
        await TravelAsync(cancellation);
        return refusal;
    }

    private RequestFailure? Write<T>(T command) where T : IClientCommand<T>
    {
        string? refusal = _state.Apply(command.Encode()).Refusal;
        Written?.Invoke();
        return refusal is null ? null : new(refusal);
    }

    private ValueTask<Caller> CallerAsync(string token) =>
        token == NoToken ? new(Caller.Unrestricted) : Callers.ResolveAsync(token, CancellationToken.None);

    private async Task TravelAsync(CancellationToken cancellation)
    {
        if (IsUnreliable && _random.Next(4) == 0)
            await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(1, 1500)), _time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (!HasLeader || (IsUnreliable && _random.Next(40) == 0))
            throw new LeadershipLostException();
    }
}
