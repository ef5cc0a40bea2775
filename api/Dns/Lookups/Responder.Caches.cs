using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.State;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Makes the lookups with their caches, and drops them in time.</summary>
public sealed partial class Responder
{
    /// <summary>The caches keep a whole state in memory, also what was deleted since. An idle responder would do so for ever.</summary>
    private static readonly TimeSpan s_cacheTime = TimeSpan.FromSeconds(10);

    /// <summary>Empties the caches. Any thread.</summary>
    internal void ForgetState()
    {
        lock (_gate)
        {
            CreateLookups();
            _scope?.See(StateRoot.Empty, Authorizer.Everything);
            _keepsState = false;
        }
    }

    /// <summary>No answer depends on it, so it runs in real time, whatever clock the agent has.</summary>
    private async Task ForgetLaterAsync()
    {
        _keepsState = true;
        await _backend.State.NextRelease().WithinAsync(s_cacheTime, TimeProvider.System)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        ForgetState();
    }

    [MemberNotNull(nameof(_catalog), nameof(_authority), nameof(_reverse))]
    private void CreateLookups()
    {
        _catalog = new CatalogLookup(_backend, _shuffler);
        _authority = new AuthorityLookup(_backend.Zone, _catalog.Hosts, _shuffler, _backend.Time, _backend.Logger);
        _reverse = new ReverseLookup(_backend.Zone);
    }
}
