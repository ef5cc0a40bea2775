using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Fairness;

namespace Praetor.Api.Http.Fairness;

/// <summary>The recent clients of an agent. It judges them once a period; its timer rests while there are none. Thread-safe.</summary>
internal sealed class ClientTable : IDisposable
{
    public const int MaxClients = 4096;

    private const int MaxIdlePeriods = 60;
    private const int MaxNameLength = 128;

    private readonly Duties _duties;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ClientKey, ClientAccount> _byKey = new();
    private readonly List<ClientAccount> _clients = [];

    // Counts the clients that find the table full. It is never slowed.
    private readonly ClientAccount _overflow = new(new ClientKey(null, 0, ClientKey.NoToken), ClientAccount.Others, "");
    private readonly TimeProvider _time;
    private readonly FloodControl _control = new();
    private readonly IThreadWaitProbe _probe;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private long _periodStart;
    private bool _isDisposed;

    /// <summary>Creates an empty table.</summary>
    /// <param name="time">Clock.</param>
    /// <param name="probe">Measures the wait for a thread.</param>
    /// <param name="log">Log.</param>
    public ClientTable(TimeProvider time, IThreadWaitProbe probe, ILogger log)
    {
        _duties = new Duties(time);
        (_time, _probe, _log) = (time, probe, log);
        _timer = _duties.Timer("fairness", EndPeriod);
    }

    public FloodLimits Limits { get; set; } = new(HostShape.Current.BusyCores);

    /// <summary><c>limits.fairness</c>. If false, clients are only counted, from the next period on.</summary>
    public bool IsEnforcing { get; set; } = true;

    public ClientAccount? Find(ClientKey key) => _byKey.TryGetValue(key, out ClientAccount? known) ? known : null;

    public ClientAccount FindOrAdd(ClientKey key, string agent) => Find(key) ?? Add(key, agent);

    /// <summary>Returns a row for each client and route, in no order.</summary>
    public List<TopRow> Rows()
    {
        lock (_gate)
        {
            return [.. _clients.Append(_overflow).SelectMany(static client =>
                client.Routes.Select(usage => new TopRow(client, usage, usage.Rate, usage.Load, usage.Requests, usage.CostUs)))];
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _duties.Dispose();
            _probe.IsOn = false;
            _clients.ForEach(static client => client.Throttle?.Dispose());
        }
    }

    private ClientAccount Add(ClientKey key, string agent)
    {
        lock (_gate)
        {
            if (Find(key) is { } known)
                return known;
            if (_clients.Count >= MaxClients || _isDisposed)
                return _overflow;
            if (_clients.Count == 0)
                StartPeriod();
            string address = (key.Address is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : key.Address)?.ToString() ?? "@";
            // The name comes from another agent, and goes to logs and terminals.
            var client = new ClientAccount(key, address, Uri.EscapeDataString(agent.AsSpan(0, Math.Min(agent.Length, MaxNameLength)))) { IsListed = true };
            _clients.Add(client);
            return _byKey[key] = client;
        }
    }

    private void StartPeriod()
    {
        _periodStart = _time.GetTimestamp();
        _timer.Change(Limits.Period, Timeout.InfiniteTimeSpan);
    }

    private void EndPeriod()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            TimeSpan length = _time.GetElapsedTime(_periodStart);
            _overflow.EndPeriod(length);
            _clients.ForEach(client => client.EndPeriod(length));
            List<Standing> standings = _clients.ConvertAll(static client => client.Standing);
            TimeSpan threadWait = _probe.TakeMean();
            if (IsEnforcing)
                _control.Judge(standings, threadWait, Limits);
            else
                _control.Release(standings);
            _probe.IsOn = _control.IsContended;
            _clients.ForEach(Enforce);
            Forget();
            if (_clients.Count > 0)
                StartPeriod();
        }
    }

    private void Enforce(ClientAccount client)
    {
        client.HasTimedWrites = _control.IsContended && !client.Standing.IsHeavy;
        if (client.Standing.IsSlowed)
        {
            if (client.Throttle is null)
                HttpLog.ClientSlowed(_log, client.Address, client.Agent, client.Accessor);
            (client.Throttle ??= new Throttle(_time, _control.Share)).SetShare(_control.Share);
        }
        else if (client.Throttle is { } throttle)
        {
            client.Throttle = null;
            throttle.Dispose();
            HttpLog.ClientReleased(_log, client.Address, client.Agent, client.Accessor);
        }
    }

    /// <summary>Removes idle clients, and the lighter half of a full table, so that a flood cannot hide behind many clients.</summary>
    private void Forget()
    {
        bool isFull = _clients.Count >= MaxClients;
        if (isFull)
            _clients.Sort(static (one, other) => other.Standing.Load.CompareTo(one.Standing.Load));
        for (int i = 0; i < _clients.Count; i++)
        {
            ClientAccount client = _clients[i];
            if (client.Standing.IsSlowed || (client.IdlePeriods < MaxIdlePeriods && !(isFull && i >= MaxClients / 2)))
                continue;
            client.IsListed = false;
            _byKey.TryRemove(client.Key, out _);
        }

        _clients.RemoveAll(static client => !client.IsListed);
    }
}
