using Praetor.Core.Background;

namespace Praetor.Api.Hosting.Proxies;

/// <summary>The ports for metrics that the built-in proxies leave to Envoys, one for each proxy (mesh 14). Thread-safe.</summary>
/// <param name="expired">Called on any thread when no stream has followed a claim.</param>
/// <param name="time">Clock.</param>
internal sealed class MetricsClaims(Action expired, TimeProvider time) : IDisposable
{
    /// <summary>How long a claim waits for the stream of its Envoy.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly Duties _duties = new(time);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Claim> _claims = new(StringComparer.Ordinal);
    private bool _hasLapsed;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _claims.Count == 0;
        }
    }

    public bool Has(int port)
    {
        lock (_gate)
            return _claims.Values.Any(claim => claim.Port == port);
    }

    /// <summary>Claims a port in place of the proxy's last one.</summary>
    public void Add(string id, int port)
    {
        lock (_gate)
        {
            if (_claims.TryGetValue(id, out Claim? before) && before.Port == port)
            {
                before.Expiry?.Change(Patience, Timeout.InfiniteTimeSpan);
                return;
            }

            Remove(id);
            Claim claim = _claims[id] = new Claim(port);
            claim.Expiry = _duties.Timer("metrics ports", () => Expire(id, claim)).After(Patience);
        }
    }

    /// <summary>A stream has followed. The claim now lasts while its proxy is registered, so that the Envoy can restart.</summary>
    public void Confirm(string id)
    {
        lock (_gate)
            _claims.GetValueOrDefault(id)?.StopExpiry();
    }

    /// <summary>Ends the claims of proxies that have gone. True if any claim has ended since the last call.</summary>
    public bool Prune(Func<string, bool> isRegistered)
    {
        lock (_gate)
        {
            foreach (string id in _claims.Keys.Where(id => !isRegistered(id)))
                Remove(id);
            return Interlocked.Exchange(ref _hasLapsed, false);
        }
    }

    public void Dispose() => _duties.Dispose();

    private void Expire(string id, Claim claim)
    {
        lock (_gate)
        {
            if (claim.Expiry is null)
                return;
            Remove(id);
        }

        expired();
    }

    private void Remove(string id)
    {
        _hasLapsed |= _claims.Remove(id, out Claim? claim);
        claim?.StopExpiry();
    }

    private sealed class Claim(int port)
    {
        public int Port => port;

        public ITimer? Expiry { get; set; }

        public void StopExpiry()
        {
            Expiry?.Dispose();
            Expiry = null;
        }
    }
}
