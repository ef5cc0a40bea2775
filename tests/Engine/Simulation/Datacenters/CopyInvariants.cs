using System.Text;
using Praetor.Core.State;

namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>
/// Each record of a copy goes through versions that the primary had, in their order, and may skip some. Absence is a version, so nothing is deleted unless the primary has
/// deleted it since. Local tokens stay where they were made. It knows nothing of the product's replication.
/// </summary>
internal sealed class CopyInvariants
{
    private readonly List<Dictionary<string, Version>> _primary = [[]];
    private readonly Dictionary<string, Dictionary<string, Version>> _copies = [];
    private readonly Dictionary<(string Datacenter, string Key), int> _reached = [];
    private readonly Dictionary<string, int> _localTokens = [];

    /// <summary>Number of changes to copies.</summary>
    public long Copied { get; private set; }

    /// <summary>Checks the next state of a datacenter.</summary>
    public void Sees(string datacenter, StateRoot root)
    {
        string[] makers = [.. root.Acl.Tokens.All().Where(static token => token.IsLocal).Select(static token => token.Description)];
        if (makers.Any(maker => maker != datacenter) || makers.Length < _localTokens.GetValueOrDefault(datacenter))
            throw new InvalidOperationException($"local tokens: {datacenter} has lost one, or has one of another datacenter");
        _localTokens[datacenter] = makers.Length;
        Dictionary<string, Version> now = RecordsOf(root), before = _copies.GetValueOrDefault(datacenter, []);
        _copies[datacenter] = now;
        if (datacenter == SimulatedDatacenter.Primary)
        {
            _primary.Add(now);
            return;
        }

        foreach (string key in now.Keys.Union(before.Keys))
        {
            string? content = now.GetValueOrDefault(key)?.Content;
            if (content == before.GetValueOrDefault(key)?.Content)
                continue;
            Copied++;
            int at = _reached[(datacenter, key)] = _primary.FindIndex(_reached.GetValueOrDefault((datacenter, key)), records => records.GetValueOrDefault(key)?.Content == content);
            if (at < 0)
                throw new InvalidOperationException(content is null ? $"wrong deletion: {datacenter} deleted {key}, which the primary has" : $"step back: {key} in {datacenter} is {content}");
        }
    }

    /// <summary>The key of a record in which a datacenter differs from the primary, or null.</summary>
    public string? Difference(string datacenter)
    {
        Dictionary<string, Version> copy = _copies.GetValueOrDefault(datacenter, []);
        return copy.Keys.Union(_primary[^1].Keys).FirstOrDefault(key => copy.GetValueOrDefault(key) != _primary[^1].GetValueOrDefault(key));
    }

    private static Dictionary<string, Version> RecordsOf(StateRoot root) => root.Acl.Policies.All().Select(static policy => (policy.Id, new Version(policy.Name, policy.Description)))
        .Concat(root.Acl.Roles.All().Select(static role => (role.Id, new Version(role.Name, role.Description))))
        .Concat(root.Acl.Tokens.All().Where(static token => !token.IsLocal).Select(static token => (token.AccessorId, new Version(token.SecretId, token.Description))))
        .Concat(root.ConfigEntries.All().Select(static entry => (entry.Name.ToLowerInvariant(), new Version(entry.Name, Encoding.UTF8.GetString(entry.Document.Span))))).ToDictionary();

    /// <param name="Name">May differ for a while, when records exchange their names.</param>
    /// <param name="Content">Each write has another one.</param>
    private sealed record Version(string Name, string Content);
}
