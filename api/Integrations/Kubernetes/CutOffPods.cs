using Praetor.Api.AuthMethods;
using Praetor.Core.State.Acl;
using Praetor.Runtime;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// The pods whose sidecars run without an entry in the catalog, as after the mesh was switched off (kubernetes 6.3). The leader knows them
/// by their reports, because it may no longer list pods then. Thread-safe.
/// </summary>
internal sealed class CutOffPods
{
    /// <summary>A sidecar closes its port after this. A sync that moves to another node needs less.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>A sidecar reports every ten seconds, so one that is silent for this long has ended.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(25);

    private readonly Lock _gate = new();

    /// <summary>By NAMESPACE/NAME.</summary>
    private readonly Dictionary<string, Reports> _pods = [];
    private Moment? _swept;

    /// <summary>Takes note of a report about a proxy that the catalog lacks. Only the token of a pod's login counts.</summary>
    public void Note(AclToken? sender, Moment now)
    {
        if (sender is not { AuthMethod.Length: > 0 } || PodLogin.Of(sender) is not { } login)
            return;
        lock (_gate)
        {
            if (_swept is null || now - _swept > s_lifetime)
                Sweep(now);
            string pod = $"{login.Namespace}/{login.Name}";
            _pods[pod] = new(_pods.GetValueOrDefault(pod) is { } known && known.IsAlive(now) ? known.First : now, now);
        }
    }

    /// <summary>Returns a sentence that names them; null while there is none.</summary>
    public string? Problem(Moment now)
    {
        lock (_gate)
        {
            Sweep(now);
            List<string> found = [.. _pods.Where(static each => each.Value.HaveLasted).Select(static each => each.Key)];
            return found.Count == 0 ? null : "it has no entry for pods whose sidecars still run, so they are cut off until the mesh "
                + $"is on for their namespace, or they are replaced without a sidecar: {PodNames.Some(found)}";
        }
    }

    private void Sweep(Moment now)
    {
        _swept = now;
        foreach ((string pod, Reports reports) in _pods)
        {
            if (!reports.IsAlive(now))
                _pods.Remove(pod);
        }
    }

    private sealed record Reports(Moment First, Moment Last)
    {
        public bool HaveLasted => Last - First >= s_patience;

        public bool IsAlive(Moment now) => now - Last <= s_lifetime;
    }
}
