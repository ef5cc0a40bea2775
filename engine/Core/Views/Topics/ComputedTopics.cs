using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// A kind whose value a server computes with <see cref="PlanRead"/>s. Readers find it in <see cref="StateRoot.Computed"/>. It has no index.
/// </summary>
internal abstract class ComputedTopic : TopicKind
{
    /// <summary>Returns the value, with the answers that it was made from.</summary>
    /// <param name="visible">The state as the caller may read it.</param>
    /// <param name="name">One that <see cref="TopicKind.RightsFor"/> has accepted.</param>
    /// <param name="settings">The server's settings, without a proxy.</param>
    /// <param name="answers">The answers.</param>
    public abstract IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers);

    /// <summary>Returns the rows of a value.</summary>
    public virtual IEnumerable<KeyValuePair<string, object>> RowsOf(IComputed value) => [new("", value)];

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        List<object> values = [];
        foreach ((_, object row) in rows)
            values.Add(row);
        return StateRoot.Empty with { Computed = ValueOf(values) };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Named(WatchKind.Proxy, name)];

    /// <summary>Undoes <see cref="RowsOf"/>.</summary>
    protected virtual IComputed ValueOf(List<object> rows) => (IComputed)rows[0];

    /// <summary>Plans and chains travel as the JSON of the HTTP API, which agents of all releases can read.</summary>
    protected static T? ReadJson<T>(ref FieldReader reader, Func<ReadOnlySpan<byte>, T> read) where T : class
    {
        try
        {
            return reader.Bytes() is { IsEmpty: false } json ? read(json) : null;
        }
        catch (GoJsonException wrong)
        {
            throw new InvalidDataException(wrong.Message, wrong);
        }
    }
}

/// <summary>The <see cref="PlanLayout"/> of a proxy.</summary>
internal sealed class PlanTopic : ComputedTopic
{
    public static readonly PlanTopic Instance = new();

    /// <summary>Each set is a view, and one proxy must leave room for the agent's other views.</summary>
    internal const int MaxSets = 1024;

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        name.AsSpan().Count('\0') < 2 ? null : rights.Caller.Authorizer;

    public override IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers)
    {
        string[] parts = name.Split('\0', 3);
        return PlanLayout.Make(visible, settings with { IsForEnvoy = parts[0].Length > 0, Node = parts[1], Id = parts[2] }, out answers);
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        var layout = (PlanLayout)row;
        if (layout.Sets.Count > MaxSets || layout.Sets.Any(static set => set.Length > ViewTopic.MaxNameLength))
            return ViewEnd.TooLarge;
        writer.OptionalText(layout.Service);
        writer.Bytes(layout.Plan is null ? [] : CompactJson.BytesOf(json => PlanJson.Write(json, layout.Plan)));
        writer.TextList(layout.Sets);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader)
    {
        var layout = new PlanLayout(reader.OptionalText(), ReadJson(ref reader, PlanReader.Read), reader.TextList() ?? []);
        return layout.Sets.Count == (layout.Plan?.Clusters.Count ?? 0) ? layout : throw new InvalidDataException("a plan lacks its sets");
    }
}

/// <summary>An <see cref="EndpointSet"/>, by the name of its <see cref="EndpointSource"/>. A row is an endpoint.</summary>
internal sealed class EndpointSetTopic : ComputedTopic
{
    public static readonly EndpointSetTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => rights.Caller.Authorizer switch
    {
        var given when EndpointSource.Named(name, given) is null => null,
        { CatalogReadAll: true } => Authorizer.Everything,
        var given => given,
    };

    public override IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers)
    {
        settings.Admit(EndpointSource.FilterIn(name));
        var reads = new PlanReads(visible);
        EndpointSet set = EndpointSource.Named(name, Authorizer.Everything)!.Find(reads);
        answers = reads.Answers;
        return set;
    }

    public override IEnumerable<KeyValuePair<string, object>> RowsOf(IComputed value)
    {
        (var set, int next) = ((EndpointSet)value, 0);
        foreach (string key in set.Keys)
            yield return new(key, set[next++]);
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        var endpoint = (PlanEndpoint)row;
        writer.Text(endpoint.Address);
        writer.Int(endpoint.Port);
        writer.Bool(endpoint.IsHealthy);
        writer.Int(endpoint.Weight);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) =>
        new PlanEndpoint(reader.Text(), reader.Int32(), reader.Bool(), reader.Int32());

    protected override IComputed ValueOf(List<object> rows) => EndpointSet.Of(rows.Cast<PlanEndpoint>());
}

/// <summary>The chain of a service, or the text that says why there is none.</summary>
public sealed record ServiceChain(DiscoveryChain? Chain, string Refusal) : IComputed;

/// <summary>The <see cref="ServiceChain"/> of a service.</summary>
internal sealed class ChainTopic : ComputedTopic
{
    public static readonly ChainTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        name.Length > 0 && rights.Caller.Authorizer.ServiceRead(name) ? Authorizer.Everything : null;

    public override IComputed Compute(StateRoot visible, string name, PlanRequest settings, out PlanAnswer[] answers)
    {
        var reads = new PlanReads(visible);
        reads.Ask(TableRead.Authority);
        var compiled = (CompiledChain)reads.Ask(new ChainRead(new(name, settings.Datacenter, visible.CertificateAuthority.TrustDomain)))!;
        answers = reads.Answers;
        return new ServiceChain(compiled.Chain, compiled.Refusal);
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        (DiscoveryChain? chain, string refusal) = (ServiceChain)row;
        writer.Bytes(chain is null ? [] : CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Name("Chain"u8);
            json.BeginObject();
            ChainJson.WriteMembers(json, chain);
            json.EndObject();
            json.EndObject();
        }));
        writer.Text(chain is null ? refusal : "");
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) =>
        ReadJson(ref reader, ChainReader.Read) is { } chain ? new ServiceChain(chain, "") : new(null, reader.Text());
}
