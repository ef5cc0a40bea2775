using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Core.Doctor;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// The addresses of gossip and RPC that the host had when the agent started. One that it never had, as behind NAT, cannot get lost.
/// Thread-safe.
/// </summary>
internal sealed class StartAddresses
{
    private readonly Func<IPAddress, bool?> _isLocal;
    private readonly List<IPAddress> _lan;
    private readonly List<IPAddress> _wan;

    /// <summary>Looks which of them the host has now.</summary>
    /// <param name="config">The configuration at the start.</param>
    /// <param name="isLocal">Tells whether the host has an address; null if that is unknown.</param>
    public StartAddresses(AgentConfig config, Func<IPAddress, bool?> isLocal)
    {
        _isLocal = isLocal;
        AddressSettings addresses = config.Addresses;
        _lan = Local([addresses.Advertise, addresses.Bind, addresses.SerfLan.Address]);
        _wan = config.Server && addresses.SerfWan is { } wan ? Local([addresses.AdvertiseWan, wan.Address]) : [];
        _wan.RemoveAll(_lan.Contains);
    }

    /// <summary>Returns a symptom for each of them that is gone.</summary>
    /// <param name="node">The name of this agent; empty if the caller may know neither that nor its addresses.</param>
    public List<Symptom> Lost(string node)
    {
        List<Symptom> found = [];
        Add(_lan, SymptomKind.LostAddress);
        Add(_wan, SymptomKind.LostWanAddress);
        return found;

        void Add(List<IPAddress> addresses, SymptomKind kind)
        {
            foreach (IPAddress address in addresses)
            {
                if (_isLocal(address) == false)
                    found.Add(new(kind, node, node.Length > 0 ? address.ToString() : "the banner of its log shows which"));
            }
        }
    }

    private List<IPAddress> Local(IPAddress[] addresses) =>
        [.. addresses.Distinct().Where(address => !AddressKinds.IsAny(address) && _isLocal(address) == true)];
}
