using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Server;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Finds the registration behind an Envoy's stream, and decides whether it may be served and whose token reads for it (dataplane 2.1).
/// For one caller at a time.
/// </summary>
internal sealed class EnvoyAdmission : IDisposable
{
    private readonly AdsClient _client;
    private readonly EnvoyParts _parts;
    private readonly bool _isOwnNode;
    private StreamSlots.Slot? _slot;
    private Authorizer? _allowed;

    public EnvoyAdmission(AdsClient client, EnvoyParts parts)
    {
        (_client, _parts, ReaderToken) = (client, parts, client.Token);
        Request = parts.Request with { Node = parts.NodeOf(client), Id = client.Node.Id };
        _isOwnNode = Request.Node == parts.Request.Node;
        if (!_isOwnNode)
            return;
        parts.Agent.ServiceChanged += OnServiceChanged;
        parts.Tokens.Changed += client.Wake;
    }

    public PlanRequest Request { get; }

    /// <summary>True once the proxy was registered with this agent. After a deregistration, the catalog does not take over.</summary>
    public bool IsLocal { get; private set; }

    /// <summary>Null until the proxy is known, and the stream may act for it.</summary>
    public ConnectedEnvoy? Envoy { get; private set; }

    /// <summary>The token that reads the proxy's inputs, or was refused for that. Secret.</summary>
    public string ReaderToken { get; private set; }

    /// <summary>Null unless a server refuses the token of the registration, so that the stream's own one reads.</summary>
    public Borrowing? Borrowing { get; private set; }

    /// <summary>True if this server has gone on without knowing that its state is current.</summary>
    public bool MayBeBehind { get; private set; }

    /// <summary>True if the Envoy has resources from an earlier stream.</summary>
    public bool HasReconnected { get; set; }

    /// <summary>
    /// True if this agent has served the proxy before, and may do so without the servers. An Envoy of the catalog that reconnects may
    /// have a newer configuration from another server.
    /// </summary>
    public bool MayGoWithoutServers => (IsLocal || !HasReconnected) && _parts.Kept.Has(Request);

    /// <summary>Returns the token that reads the proxy's inputs, with its rights. No rights while there is nothing to follow.</summary>
    /// <exception cref="PermissionDeniedException">The stream may not act for the proxy.</exception>
    public async ValueTask<(string Token, Caller? Reader)> FindAsync(CancellationToken ending)
    {
        if (_slot is { IsDrained: true })
            throw EnvoyStatus.Exhausted();
        if (_isOwnNode && _parts.Agent.Snapshot.Services.GetValueOrDefault(Request.Id) is { Record.Kind.Length: > 0 } local)
            return await OfLocalAsync(local, ending).ConfigureAwait(false);
        if (IsLocal || _parts.Server is not { } server)
            return ("", null);
        if (Envoy is null)
        {
            await CatchUpAsync(server, ending).ConfigureAwait(false);
            AdmitFromCatalog(server.Root.Catalog.FindService(Request.Node, Request.Id));
        }

        return (_client.Token, _client.Caller);
    }

    /// <summary>True if the token of a local registration has just been refused, and that of the stream reads from now on.</summary>
    public async ValueTask<bool> TurnsToStreamAsync()
    {
        if (Borrowing is not null)
            return false;
        await FindAsync(CancellationToken.None).ConfigureAwait(false);
        return Borrowing is not null;
    }

    /// <summary>Lets the end of a stream that will not be served be reported, if its token may act for a registered proxy.</summary>
    public void AdmitForReport()
    {
        ServiceRecord? proxy = (_isOwnNode ? _parts.Agent.Snapshot.Services.GetValueOrDefault(Request.Id)?.Record : null)
            ?? _parts.Server?.Root.Catalog.FindService(Request.Node, Request.Id);
        if (proxy is { Kind.Length: > 0 } && _client.Caller.Authorizer.Allows(ProxyRights.Needed(ProxyRights.ServiceOf(proxy))))
            Admit(ProxyRights.ServiceOf(proxy));
    }

    /// <summary>Binds the stream to a service. A new registration with the same id may be for another one.</summary>
    /// <exception cref="PermissionDeniedException">The stream's token may not write it.</exception>
    public void ActFor(string service)
    {
        Require(service);
        Envoy!.Service = service;
    }

    /// <inheritdoc cref="IAdsFeed.Authorize"/>
    public void Authorize()
    {
        if (Envoy is not null && !ReferenceEquals(_allowed, _client.Caller.Authorizer))
            Require(Envoy.Service);
    }

    public void Dispose()
    {
        LeaveSlot();
        if (_isOwnNode)
        {
            _parts.Agent.ServiceChanged -= OnServiceChanged;
            _parts.Tokens.Changed -= _client.Wake;
        }

        if (Envoy is not null)
            _parts.Connected.Remove(Envoy, ReaderToken);
    }

    /// <summary>A server that has just started must not take a working configuration back to an older state.</summary>
    private async ValueTask CatchUpAsync(ServerRuntime server, CancellationToken ending)
    {
        TimeSpan limit = MayGoWithoutServers ? AdsClient.DelayOf(KeptEnvoys.PatienceUs) : Timeout.InfiniteTimeSpan;
        using var patience = _parts.Time.Deadline(limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ending, patience.Token);
        try
        {
            await server.ReadAsync(ReadConsistency.Default, either.Token).ConfigureAwait(false);
        }
        catch (Exception late) when (late is OperationCanceledException or NoLeaderException && !ending.IsCancellationRequested
            && limit != Timeout.InfiniteTimeSpan && !server.Freshness.IsSetAside)
        {
            MayBeBehind = true;
        }
    }

    private async ValueTask<(string Token, Caller? Reader)> OfLocalAsync(LocalService local, CancellationToken ending)
    {
        string service = ProxyRights.ServiceOf(local.Record), token = _parts.Tokens.OfRegistration(local.Token, local.Source);
        IsLocal = true;
        if (Envoy is null)
        {
            Require(service);
            if (_parts.Server is { } server)
                await CatchUpAsync(server, ending).ConfigureAwait(false);
            Admit(service);
        }

        LeaveSlot();
        ReaderToken = token;
        try
        {
            Caller reader = await _parts.Callers.CallerAsync(token, ending).ConfigureAwait(false);
            reader.RefuseIfMissing(reader.Authorizer.Missing(ProxyRights.Needed(service)));
            // A down policy does not show that a refused token works again.
            if (Borrowing is not null && reader.AccessorId == Caller.Unresolved)
                return Borrow(token);
            Borrowing = null;
            return (token, reader);
        }
        catch (PermissionDeniedException refusal)
        {
            bool isRefused = Borrowing is not null || !Caller.IsOfDownPolicy(refusal.Message);
            if (!isRefused || token == _client.Token)
                throw EnvoyStatus.Aborted(new PermissionDeniedException($"the token of the registration is refused: {refusal.Message}"));
            if (Borrowing is null)
                _parts.Log.Problem(Request.Id, $"the token of the registration is refused, so that of the stream reads: {refusal.Message}");
            Require(service);
            return Borrow(token);
        }
    }

    private (string Token, Caller? Reader) Borrow(string refused)
    {
        Borrowing = new(Borrowing?.Since ?? _parts.Time.GetUtcNow(), refused);
        ReaderToken = _client.Token;
        return (ReaderToken, _client.Caller);
    }

    /// <summary>Rights are checked before a slot is taken. Otherwise any client could get other streams drained.</summary>
    private void AdmitFromCatalog(ServiceRecord? record)
    {
        if (record is { Kind.Length: > 0 })
        {
            Require(ProxyRights.ServiceOf(record));
            if (_parts.Slots is { } slots)
                _slot = slots.Take(_client.Wake) ?? throw EnvoyStatus.Exhausted();
            Admit(ProxyRights.ServiceOf(record));
        }
        else if (ProxyRights.Known(record, _client.Caller.Authorizer) is not null)
        {
            throw EnvoyStatus.NoProxy();
        }
    }

    private void Admit(string service)
    {
        _client.IsAdmitted = true;
        _parts.Connected.Add(Envoy = new(_client, Request.Node, service, _parts.Time.GetUtcNow()));
    }

    private void Require(string service)
    {
        Caller caller = _client.Caller;
        caller.RefuseIfMissing(caller.Authorizer.Missing(ProxyRights.Needed(service)));
        _allowed = caller.Authorizer;
    }

    private void LeaveSlot()
    {
        if (_slot is not null)
            _parts.Slots!.Leave(_slot);
        _slot = null;
    }

    private void OnServiceChanged(string id)
    {
        if (id == Request.Id)
            _client.Wake();
    }
}

/// <summary>Since when an Envoy is read with the token of its stream, and the secret token of its registration.</summary>
internal sealed record Borrowing(DateTimeOffset Since, string RefusedToken)
{
    public override string ToString() => nameof(Borrowing);
}
