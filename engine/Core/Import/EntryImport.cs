using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.Import;

/// <summary>Config entries, and intentions of the old form (consul-snapshot 4.12, 4.13).</summary>
internal sealed class EntryImport(ImportContext context)
{
    private readonly List<EntryRecord> _entries = [];

    /// <summary>Intentions for all namespaces, and those of the old form. They count only where no other entry has their name.</summary>
    private readonly List<EntryRecord> _fallbacks = [];
    private readonly Dictionary<string, List<OldIntention>> _oldByDestination = new(StringComparer.OrdinalIgnoreCase);

    public void Add(object? record)
    {
        byte[] bytes = record as byte[] ?? throw new FormatException("a string is expected");
        var reader = new PackReader(bytes);
        string kindName = PackMap.TextOf(reader.Value());
        try
        {
            object? given = PackMap.Of(context.Decode(bytes.AsSpan(^reader.Remaining))).Any("Entry");
            Add(kindName, PackMap.Of(given is byte[] inner ? context.Decode(inner) : given));
        }
        catch (FormatException unreadable) when (kindName == ServiceIntentions.Description.Name)
        {
            // Without these intentions, a denied call could pass.
            throw new InvalidDataException(unreadable.Message, unreadable);
        }
    }

    public void AddIntention(PackMap from)
    {
        string destination = from.Without("Precedence", "Hash").Required("DestinationName");
        var source = new IntentionSource
        {
            Name = from.Text("SourceName"),
            Action = from.Text("Action"),
            Description = from.Text("Description"),
            Type = from.Text("SourceType"),
            LegacyId = from.Text("ID"),
            LegacyMeta = from.TextMap("Meta"),
            LegacyCreateTime = TimeText(from, "CreatedAt"),
            LegacyUpdateTime = TimeText(from, "UpdatedAt"),
        };
        if (ImportContext.IsForeign(from.Bytes("SourceNS")) | ImportContext.IsForeign(from.Bytes("DestinationNS")))
        {
            context.Report.LeftOut.Add(ImportContext.Enterprise, $"intention {source.LegacyId}");
            return;
        }

        int breadth = (from.Bytes("DestinationNS") is [(byte)'*'] ? 2 : 0) + (from.Bytes("SourceNS") is [(byte)'*'] ? 1 : 0);
        _oldByDestination.TryAdd(destination, []);
        _oldByDestination[destination].Add(new OldIntention(source, from.ModifyIndex, breadth));
    }

    public void Finish()
    {
        foreach ((string destination, List<OldIntention> old) in _oldByDestination)
        {
            var entry = new ServiceIntentions { Name = destination, Sources = Deciding(old) };
            entry.Normalize();
            long index = old.Max(static each => each.Index);
            _fallbacks.Add(EntryRecord.Of(entry) with { CreateIndex = index, ModifyIndex = index });
            context.Report.Changed.Add("intentions of the old form that become config entries", destination, entry.Sources.Count);
        }

        var stored = new HashSet<string>();
        foreach (EntryRecord record in _entries.Concat(_fallbacks))
        {
            if (stored.Add(CatalogKey.Lower($"{record.Kind}/{record.Name}")))
                Store(record);
            else
                context.Report.LeftOut.Add("config entries whose name another one has", $"{record.Kind}/{record.Name}");
        }

        // Consul has one index for all kinds, and another for intentions of the old form.
        context.Raise("config-entries", context.IndexOf("connect-intentions"));
        if (context.IndexOf("config-entries") is > 0 and long table)
        {
            foreach (EntryKind kind in EntryKinds.All)
                context.State.ConfigEntries.RestoreIndex(kind.Name, table);
        }
    }

    /// <summary>Checks the entries together. What a write would refuse is kept, because Consul has used it.</summary>
    public void Validate(EntryTable table)
    {
        foreach (EntryRecord record in table.All())
        {
            string? problem = EntryKinds.Refusal(record.Entry!);
            if (problem is null && record.Entry is ServiceRouter or ServiceSplitter or ServiceResolver
                && ChainCompiler.Compile(table, new ChainRequest(record.Name, context.Renamed(context.Report.Datacenter), ""), out string refusal) is null)
                problem = refusal;
            if (problem is not null)
                context.Report.Attention.Add("config entries that a write would refuse, and that may not work", $"{record.Kind}/{record.Name}: {problem}");
        }
    }

    /// <summary>Of two intentions that differ only in a wildcard for the namespace, the narrower one has always decided.</summary>
    private List<IntentionSource> Deciding(List<OldIntention> old)
    {
        var names = new HashSet<string>();
        List<IntentionSource> sources = [];
        for (int breadth = 0; breadth <= 3; breadth++)
        {
            foreach (OldIntention each in old.FindAll(each => each.Breadth == breadth))
            {
                if (names.Add(each.Source.Name))
                    sources.Add(each.Source);
                else
                    context.Report.LeftOut.Add("intentions for all namespaces that a narrower one hides", each.Source.LegacyId);
            }
        }

        return sources;
    }

    private static string TimeText(PackMap from, string name) => from.Time(name) is { } time ? GoTime.Format(time) : "";

    private void Add(string kindName, PackMap from)
    {
        if (!context.Admits(from))
            return;
        string name = $"{kindName}/{from.Text("Name")}";
        List<EntryRecord> into = from.Text("Namespace") == ServiceIntentions.Wildcard ? _fallbacks : _entries;
        context.Adapt(from.Without("Hash", "Status"));
        EntryKind? kind = EntryKinds.Find(kindName);
        if (kind is null || kind == SamenessGroup.Description || kind.Rights == EntryRights.ServersOnly)
        {
            context.Report.LeftOut.Add(kind?.Rights == EntryRights.ServersOnly ? "config entries that the leader computes again" : "config entries of kinds that Praetor does not have", name);
            return;
        }

        foreach (PackMap source in from.Objects("Sources", static each => each) ?? [])
        {
            source.Members["LegacyCreateTime"] = TimeText(source, "LegacyCreateTime");
            source.Members["LegacyUpdateTime"] = TimeText(source, "LegacyUpdateTime");
        }

        // Later versions store a copy of Config.protocol.
        if (kind == ProxyDefaults.Description)
            from.Without("Protocol");
        from.Members["Kind"] = kindName;
        ConfigEntry entry = EntryKinds.Read(from.Document(), DocumentSource.State, out string refusal) ?? throw new FormatException($"{GoQuote.Name(name)}: {refusal}");
        into.Add(EntryRecord.Of(entry) with { CreateIndex = from.CreateIndex, ModifyIndex = from.ModifyIndex });

        // Read as a file, the document reveals the fields that the state ignores.
        var strict = new DocumentReader(DocumentSource.File);
        kind.Read(from.Document(keepsZeros: false), strict);
        foreach (FieldProblem problem in strict.Fields)
        {
            if (ChangesMeaning(problem))
                context.Report.MeaningLost.Add(
                    "fields of config entries that select or protect calls: left out", $"{name}: {problem.Text}");
            else
                context.Report.LeftOut.Add(ConsulImport.UnknownFields, $"{name}: {problem.Text}");
        }
    }

    /// <summary>True for a field without which a route would take other requests, or calls would lose a check or their TLS.</summary>
    private static bool ChangesMeaning(FieldProblem problem) => problem.NeedsEnterprise
        || problem.Path.Split('.', '[').Any(static part => part is "Match" or "Matches" or "Permissions" or "TLS");

    private void Store(EntryRecord record)
    {
        context.Raise("config-entries", record.ModifyIndex);
        context.State.ConfigEntries.Restore(record);
        if (VirtualIps.IsNeededBy(record.Kind, record.Name))
            context.State.Catalog.VirtualIps.Hold(0, record.Name);
        if (record.LinkedServices.Count > 0)
            context.State.Catalog.VirtualIps.Link(0, record.Name, record.LinkedServices);
    }

    private sealed record OldIntention(IntentionSource Source, long Index, int Breadth);
}
