using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;

namespace Praetor.Core.Import;

/// <summary>
/// Translates Consul's state.bin into a snapshot of this program (consul-snapshot 6). The first pass checks everything and builds all tables except the keys. The second
/// one streams the keys. Reading blocks, so do not use it on a pool thread.
/// </summary>
public sealed partial class ConsulImport
{
    /// <summary>Reason for leaving out a field.</summary>
    internal const string UnknownFields = "fields that Praetor does not have";

    /// <summary>Estimated memory of an object without its texts.</summary>
    internal const int ObjectBytes = 512;

    /// <summary>With more unreadable records, the file is damaged and not just of another version.</summary>
    private const int MaxUnreadable = 1000;

    private static readonly Version s_newestKnown = new(2, 1);

    private readonly ImportContext _context;
    private readonly KeyImport _keys;
    private readonly CatalogImport _catalog;
    private readonly VirtualIpImport _virtualIps;
    private readonly SessionImport _sessions;
    private readonly AclImport _acl;
    private readonly EntryImport _entries;
    private readonly AuthorityImport _authority;
    private readonly PeeringImport _peerings;
    private int _unreadable;

    /// <summary>Runs the first pass.</summary>
    /// <param name="state">Consul's state.bin.</param>
    /// <param name="index">The index in meta.json.</param>
    /// <param name="options">The receiving cluster.</param>
    /// <param name="keys">Takes the keys in this pass, so that no second one is needed. Optional.</param>
    /// <exception cref="InvalidDataException">The state cannot be imported.</exception>
    public ConsulImport(Stream state, long index, ImportOptions options, KeyDifference? keys = null)
    {
        ImportContext context = _context = new ImportContext(options);
        (_catalog, _virtualIps, _sessions, _acl) = (new(context), new(context), new(context), new(context));
        (_keys, _entries, _authority, _peerings) = (new(context, _sessions.Fates, keys), new(context), new(context), new(context));
        context.Seen(PackMap.IndexOf((ulong)index));
        ReadAll(new RecordScanner(state));
        CheckDatacenter();
        Tables = Link();
        CheckVersion();
        if (!options.AcceptsLosses && Report.Refusal() is { } refusal)
            throw new InvalidDataException(refusal);
        keys?.Finish(Tables.Kv.Tombstones);
    }

    /// <summary>The state without its keys, and without the signing key of the certificate authority.</summary>
    public StateRoot Tables { get; }

    /// <summary>The private keys of the certificate authority, in PEM. Secret.</summary>
    public IReadOnlyList<string> AuthorityKeys => _authority.Keys;

    /// <summary>What is imported and what is not.</summary>
    public ImportReport Report => _context.Report;

    /// <summary>Reads the first bytes of a state.bin. True if Consul wrote it.</summary>
    public static bool Recognizes(Stream state)
    {
        Span<byte> head = stackalloc byte[11];
        return state.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length && head is [0x81, 0xa9, ..] && head.EndsWith("LastIndex"u8);
    }

    /// <summary>
    /// Returns what makes a snapshot of this program from the same state.bin. It keeps nothing else of this import, whose tables would be
    /// one more copy in memory while the snapshot is restored.
    /// </summary>
    /// <param name="tables">A snapshot of <see cref="Tables"/>.</param>
    public Func<Stream, Stream> SecondPass(ReadOnlyMemory<byte> tables)
    {
        SessionFates sessions = _sessions.Fates;
        return state => new TranslatedState(tables, new RecordScanner(state), sessions);
    }

    private void ReadAll(RecordScanner records)
    {
        try
        {
            _context.Seen(records.ReadHeader());
            while (records.Next())
            {
                try
                {
                    Read(records.Type, records.Value);
                }
                catch (FormatException surprise) when (!MayDeny(records.Type) && ++_unreadable <= MaxUnreadable)
                {
                    Report.LeftOut.Add("records that cannot be read", $"{records.Place}: {surprise.Message}");
                }
            }
        }
        catch (Exception broken) when (broken is InvalidDataException or FormatException)
        {
            throw new InvalidDataException($"{records.Place}: {broken.Message}", broken);
        }
    }

    /// <summary>Without such a record, callers could do more than before. The import is refused instead.</summary>
    private static bool MayDeny(ConsulType type) => type is ConsulType.Policy or ConsulType.Role or ConsulType.OldIntention;

    private void Read(ConsulType type, ReadOnlySpan<byte> bytes)
    {
        if (type == ConsulType.Key)
        {
            _keys.Count(bytes);
            return;
        }

        _context.Charge(ObjectBytes + (2L * bytes.Length));
        if (type == ConsulType.Chunks)
            Report.LeftOut.Add("parts of large writes that were not complete", count: bytes is [0x81, 0xa8, _, _, _, _, _, _, _, _, 0x80 or 0xc0] ? 0 : 1);
        else if (ReaderOf(type) is not { } read)
            Report.LeftOut.Add("records of types that Praetor does not have", $"type {(int)type}");
        else
            read(_context.Decode(bytes, isRegistration: type == ConsulType.Register));
    }

    private Action<object?>? ReaderOf(ConsulType type) => type switch
    {
        ConsulType.Register => _catalog.NoteDatacenter + Fields("catalog", _catalog.Add),
        ConsulType.Coordinates => batch => (batch as List<object?> ?? [batch]).ForEach(Fields("coordinate", _catalog.AddCoordinate)),
        ConsulType.VirtualIp => Fields("virtual address", _virtualIps.Add),
        ConsulType.FreeVirtualIp => Fields("virtual address", _virtualIps.AddFree),
        ConsulType.Tombstone => Fields("tombstone", _keys.AddTombstone),
        ConsulType.Session => Fields("session", _sessions.Add),
        ConsulType.PreparedQuery => Fields("prepared query", _sessions.AddQuery),
        ConsulType.Token or ConsulType.OldToken => Fields("token", _acl.AddToken),
        ConsulType.Policy => Fields("policy", _acl.AddPolicy),
        ConsulType.Role => Fields("role", _acl.AddRole),
        ConsulType.AuthMethod => Fields("auth method", _acl.AddMethod),
        ConsulType.BindingRule => Fields("binding rule", _acl.AddRule),
        ConsulType.OldBootstrap => Fields("bootstrap", _acl.AddBootstrap),
        ConsulType.ConfigEntry => _entries.Add,
        ConsulType.OldIntention => Fields("intention", _entries.AddIntention),
        ConsulType.AuthorityRoot => Fields("CA root", _authority.AddRoot),
        ConsulType.AuthorityKey => Fields("CA key", _authority.AddKey),
        ConsulType.AuthorityConfig => Fields("CA configuration", _authority.Configure),
        ConsulType.Peering => _peerings.Add,
        ConsulType.TrustBundle => _peerings.AddTrust,
        ConsulType.PeeringSecrets => _peerings.AddSecrets,
        ConsulType.Autopilot => Fields("autopilot", SetAutopilot),
        ConsulType.Index => Fields("index", AddIndex),
        ConsulType.SystemMetadata => Fields("metadata", SkipMetadata),
        ConsulType.FeatureGates => value => GateImport.Add(Report, value),
        ConsulType.FederationState => value => Report.LeftOut.Add("federation states, which each datacenter publishes again", PackMap.Of(value).Inner("State").Text("Datacenter")),
        _ => null,
    };

    /// <summary>Makes the reader of a record that is one object. It reports the fields that <paramref name="add"/> does not read.</summary>
    private Action<object?> Fields(string kind, Action<PackMap> add) => value =>
    {
        PackMap map = PackMap.Of(value);
        if (!_context.Admits(map))
            return;
        _context.Adapt(map);
        add(map);
        PackMap.FindUnread(map, name => Report.LeftOut.Add(UnknownFields, $"{kind}: {name}"));
    };

    private void AddIndex(PackMap index)
    {
        const string Local = "peer.~:";
        string table = index.Text("Key");
        if (table == "connect-ca-builtin-serial")
            _authority.LastSerialNumber = index.Index("Value");
        else
            _context.Raise(table.StartsWith(Local, StringComparison.Ordinal) ? table[Local.Length..] : table, index.Index("Value"));
    }

    private void SkipMetadata(PackMap note)
    {
        (string key, byte[] value) = (note.Text("Key"), note.Any("Value") as byte[] ?? []);
        if (GateImport.Owns(key))
            GateImport.AddMetadata(Report, key, value);
        // These three switch on what Praetor always does (consul-snapshot 4.16).
        else if (key is not ("intention-format" or "virtual-ips" or "virtual-ips-term-gateway"))
            Report.LeftOut.Add("internal settings of the old servers", key);
    }

    [Mapping]
    private static partial AutopilotConfig ReadAutopilot(PackMap from);

    private void SetAutopilot(PackMap from)
    {
        AutopilotConfig config = ReadAutopilot(from);
        if (_context.Options.MinQuorum is > 0 and var own && own != config.MinQuorum)
        {
            Report.Changed.Add("MinQuorum of autopilot, which stays as this cluster has it", $"{config.MinQuorum} to {own}");
            config = config with { MinQuorum = own };
        }

        _context.State.Root = _context.State.Root with { Autopilot = config };
        if (config.MinQuorum > 1 && _context.Options.MinQuorum == 0)
            Report.Attention.Add("autopilot settings that keep dead servers in a cluster of this size or less", $"MinQuorum {config.MinQuorum}");
    }

    private void CheckVersion()
    {
        if (Report.ConsulVersion.Split('.') is [string major, string minor, ..]
            && Version.TryParse($"{major}.{minor}", out Version? version) && version > s_newestKnown)
        {
            string what = $"archives of a Consul newer than {s_newestKnown}, where known fields may have a new meaning";
            Report.Attention.Add(what, Report.ConsulVersion);
        }
    }

    private void CheckDatacenter()
    {
        (string old, string own) = (Report.Datacenter, _context.Options.Datacenter);
        if (old.Length == 0 || own.Length == 0 || old.Equals(own, StringComparison.OrdinalIgnoreCase))
            return;
        if (_context.Renamed(old) != own)
            throw new InvalidDataException($"it is of datacenter {GoQuote.Quote(old)}, and this is {GoQuote.Quote(own)}: give the new servers the old name, or rename it with from-datacenter={GoQuote.Name(old)}");
        Report.Changed.Add("the name of the datacenter, except inside keys, values, metadata and certificates", $"{old} to {own}");
    }

    /// <summary>Records come in any order, so tables that refer to others are filled at the end.</summary>
    private StateRoot Link()
    {
        _virtualIps.Reserve();
        _entries.Finish();
        _catalog.Finish();
        _virtualIps.ReleaseUnused();
        _sessions.Finish();
        _keys.Finish();
        _acl.Finish();
        _authority.Finish();
        _peerings.Finish();
        StateRoot root = _context.State.Commit(_context.HighestIndex);
        _virtualIps.ReportUnused(root.Catalog.VirtualIps);
        _entries.Validate(root.ConfigEntries);
        foreach (ExtensionUse use in UnsupportedExtensions.In(root))
            Report.Attention.Add(use.Consequence, use.Place);
        CountObjects(root);
        if (_context.Options.Acl.IsUntouched)
            return root;
        if (root.Acl.Tokens.Count + root.Acl.Policies.Count > 0)
        {
            List<AclToken> kept = KeptTokens.OnlyIn(_context.Options.Acl, root.Acl);
            foreach (AclToken token in kept)
                Report.Attention.Add("tokens of acl.initial_tokens that stay with their policies", token.Description);
            return root with { Acl = KeptTokens.Keep(kept, _context.Options.Acl, root.Acl) };
        }

        Report.Attention.Add("tokens of this cluster that stay with their policies, because the snapshot has no ACLs", count: _context.Options.Acl.Tokens.Count);
        return root with { Acl = _context.Options.Acl };
    }

    private void CountObjects(StateRoot root)
    {
        void Count(string what, int count) => Report.Imported.Add(what, count: count);
        Count("nodes", root.Catalog.NodeCount);
        Count("service instances", root.Catalog.ServiceCount);
        Count("checks", root.Catalog.CheckCount);
        Count("coordinates", root.Coordinates.ByNode.Count);
        Count("sessions", root.Sessions.Count);
        Count("prepared queries", root.Queries.ById.Count);
        Count("tokens", root.Acl.Tokens.Count);
        Count("policies", root.Acl.Policies.Count);
        Count("roles", root.Acl.Roles.Count);
        Count("auth methods", root.Acl.AuthMethods.Count);
        Count("binding rules", root.Acl.BindingRules.Count);
        Count("config entries", root.ConfigEntries.ByKey.Count);
        Count("CA roots", root.CertificateAuthority.Roots.Count);
        Count("peerings", root.Peerings.Count);
    }
}
