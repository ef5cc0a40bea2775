using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Codec;
using Praetor.Runtime.Acl;
using Praetor.Storage;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// init -adopt: builds or refreshes the directory from what a running cluster uses. It changes nothing in the cluster. The number of
/// the last change is written last, so an interrupted run leaves a directory that counts as outdated.
/// </summary>
internal sealed class Adoption(CliIo io, string shown, ClientSettings settings, ChangeReport report, CancellationToken cancellation)
{
    private readonly ClusterDirectory _directory = new(io.PathOf(shown));
    private readonly ClusterApi _api = new(null, settings, io.Time, cancellation);
    private readonly TokenFates _fates = new(new ClusterDirectory(io.PathOf(shown)));
    private readonly HashSet<string> _taken = [];
    private List<LiveToken> _live = [];
    private List<ListedMember> _members = [];

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        await _api.ConnectAsync("");
        ChangeEntry last = (await Journal.ReadAsync(_api)).Entry;
        if (last.Command.Length > 0)
            throw new IOException($"\"{CliOutput.Plain(last.Command)}\" has not ended. Finish it, or run: {io.ProgramName} rotate abandon");
        (_members, _live) = (await _api.MembersAsync(), await _api.TokensAsync());
        _live.Sort(static (one, other) => other.Index.CompareTo(one.Index));
        if (await _api.GossipKeyAsync() is not { } key || !_live.Exists(token => token.Secret == _api.Token && token.IsManagement))
            throw new IOException("This needs a management token, and a cluster with ACLs and encrypted gossip. Without those, use -out.");
        if (_members.Find(static each => each.IsAlive && (!each.Secrets.IsReported || !OutFolder.IsName(each.Name))) is { } unfit)
            throw new IOException($"{CliOutput.Plain(unfit.Name)} does not report its secrets, or its name is no host name. Upgrade it.");
        List<X509Certificate2> authorities = AuthoritiesOf(settings, _members);
        List<NewServer> servers = await ServersAsync();
        DurableFile.CreateDirectory(_directory.PathOf());
        using FileStream held = _directory.Hold();
        if (_directory.Servers is [_, ..] known && !known.Exists(each => servers.Exists(server => server.Node == each.Node)))
            throw new IOException($"{shown} has none of this cluster's servers, and may hold the only keys of another. Choose a new -dir.");

        report.Step("Read servers, tokens, gossip key and CA from the cluster");
        var rights = new KeptRights(_directory, _api, io.Time);
        var journal = new Journal(_directory, _api);
        await _fates.ReviewAsync(_api, rights, journal);
        _fates.Save();
        journal.Clear();
        // A restore can bring back what this copy knew.
        _directory.Retire(_directory.Tokens.Select(static token => token.Secret).Except(_live.Select(static token => token.Secret)));
        if (settings is { ClientCertificate: [_, ..] certificate, ClientKey: [_, ..] clientKey })
        {
            Write(_directory.PathOf(ClusterApi.CallerPair),
                string.Join('\n', new[] { certificate, clientKey }.Distinct().Select(File.ReadAllText)));
        }

        TakeAuthorities(authorities);
        TakeServers(servers);
        TakeSecrets(key);
        IEnumerable<string> used = _members.SelectMany(static member => member.Secrets.AllTokens);
        await rights.KeepAsync(used, last.Number + 1);
        _directory.EditTrusted(_ => Pem.Write(authorities.Where(each => _members.Exists(member => member.Secrets.Uses(each)))));
        string scheme = settings.UseTls && !settings.Address.Contains('/') ? "https://" : "";
        if (!_live.Exists(static token => token.IsOfInit(NewCluster.ClientsToken)) || _directory.IsAdopted)
            Write(_directory.PathOf(Adopted), $"{scheme}{settings.Address}\n{settings.TlsServerName}\n");
        Write(_directory.PathOf(Serial), $"{last.Number}\n");
        string counted = servers.Count == 1 ? "server" : $"{servers.Count} servers";
        report.Notes.AddRange([$"{shown} now describes the cluster, with its {counted}. It cannot know:", .. Unknown()]);
        return report.End("done");
    }

    /// <summary>Returns the CAs of -ca-file, with that of the servers' certificates first.</summary>
    public static List<X509Certificate2> AuthoritiesOf(ClientSettings settings, List<ListedMember> members)
    {
        List<X509Certificate2> all = settings.CaFile is { } file && GoFile.TryReadText(file, out string text) is null ? Pem.Read(text) : [];
        List<ListedMember> servers = members.FindAll(static member => member.IsServer && member.IsAlive);
        return servers.TrueForAll(server => Repairs.IsOf(server, all)) && all.Find(each => Repairs.IsOf(servers[0], [each])) is { } issuer
            ? [issuer, .. all.Except([issuer])]
            : throw new IOException("Name the CAs of all servers' certificates in -ca-file or CONSUL_CACERT: a server's ca_file.");
    }

    /// <summary>A server is called by its node name if that leads to it, and otherwise by its address.</summary>
    private async Task<List<NewServer>> ServersAsync()
    {
        List<NewServer> servers = [];
        foreach (ListedMember member in _members.Where(static member => member.IsServer && OutFolder.IsName(member.Name)))
        {
            string host = _directory.Servers.Find(known => known.Node == member.Name && known.Address == member.Address)?.Host
                ?? (await ResolvesAsync(member) ? member.Name : member.Address);
            servers.Add(new(host, GoAddress.Parse(member.Address), member.Name));
        }

        return servers;
    }

    private async Task<bool> ResolvesAsync(ListedMember member)
    {
        try
        {
            return !member.Name.StartsWith("server-", StringComparison.Ordinal)
                && (await GossipPools.ResolveAsync(member.Name, cancellation)).Contains(GoAddress.Parse(member.Address));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private void TakeAuthorities(List<X509Certificate2> authorities)
    {
        List<X509Certificate2> former = [.. _directory.RetiredAuthorities, .. _directory.Authorities];
        if (former.Count > 0)
            Write(_directory.PathOf(RetiredAuthorities), Pem.Write(former.Except(authorities)));
        if (Pem.Read(_directory.Read(NextAuthority)) is [var prepared] && prepared.Equals(authorities[0]))
            Write(_directory.PathOf(AuthorityKey), Pem.KeyIn(_directory.Read(NextAuthority) + "\n"));
        if (Pem.Read(_directory.Read(NextAuthority)) is [var next] && !authorities.Skip(1).Contains(next))
            File.Delete(_directory.PathOf(NextAuthority));
        Write(_directory.PathOf(Authority), Pem.Write(authorities));
    }

    /// <summary>A folder that exists stays, with the operator's own files. A new one gets the configuration of a new cluster.</summary>
    private void TakeServers(List<NewServer> servers)
    {
        var model = new NewCluster(_members[0].Datacenter, servers);
        foreach (KnownAgent gone in _directory.Servers.Where(known => !servers.Contains(NewServer.Of(known))))
            _directory.Remove(gone, retiresToken: !servers.Exists(server => server.Node == gone.Node));
        AddFolder(_directory.PathOf(Clients), model.OfClients());
        servers.ForEach(server => AddFolder(_directory.PathOf(Servers, server.Folder), model.Of(server)));
        (List<KnownAgent> present, List<KnownAgent> removed) = (_directory.Servers, _directory.Removed);
        _directory.Edit((agent, text) => AgentFile.WithServers(text, agent is { IsServer: true }, present, removed));
        foreach (string pair in present.Select(static server => Path.Join(server.Folder, KeyPair)))
        {
            // Deleted, so that the operator cannot copy a certificate of a former CA to a server.
            if (File.Exists(pair) && CertificateIn(pair).Issuer is var issuer && !_directory.Authorities.Exists(ca => ca.Subject == issuer))
                File.Delete(pair);
        }
    }

    private void AddFolder(string folder, string configuration)
    {
        if (Directory.Exists(folder))
            return;
        string draft = _directory.PathOf($"{Unfinished}.old");
        Write(Path.Join(draft, BesidePackage), configuration);
        Write(Path.Join(draft, Trusted), "");
        ClusterDirectory.Move(draft, folder);
    }

    private void TakeSecrets(string key)
    {
        List<ListedMember> clients = _members.FindAll(static member => !member.IsServer);
        // After a restore, a revoked token may be the only one that works. Then init -sync gives it a successor.
        string management = Candidate("management", _api.Token) ?? _api.Token;
        if (_directory.Retired.Contains(management))
            _fates.NoteRevoked(management);
        _taken.Add(management);
        Dictionary<string, string> named = new()
        {
            ["management"] = management,
            ["metrics"] = Choose("metrics", null),
            ["dns"] = Choose("dns", SharedBy(_members, AgentTokens.Dns)),
            [NewCluster.ClientsToken] = Choose(NewCluster.ClientsToken, SharedBy(clients, AgentTokens.Agent)),
        };
        foreach (KnownAgent stale in _directory.Agents.Where(agent => !agent.IsServer
            && !_live.Exists(each => each.IsOfInit(agent.Token.Name)
            || each.Secret == agent.Token.Secret) && !clients.Exists(client => client.Name == agent.Node)))
            _directory.Remove(stale);
        foreach (ListedMember client in clients.Where(client => OutFolder.IsName(client.Name)
            && OwnOf(client) is { } own
            && !_taken.Contains(own.Secret) && !own.IsOfInit(NewCluster.ClientsToken)))
            AddFolder(_directory.PathOf(Nodes, client.Name),
                $"{ClusterDirectory.TextIn(_directory.PathOf(Clients))}\nnode_name = \"{client.Name}\"\n");
        foreach (KnownAgent agent in _directory.Agents)
        {
            ListedMember? member = _members.Find(each => each.Name == agent.Node);
            named[agent.Token.Name] = Choose(agent.Token.Name, member is null ? null : OwnOf(member)?.Secret);
        }

        _fates.Save();
        // What an abandoned rotation has left behind.
        _directory.Retire(_live.Where(token => named.Keys.Any(token.IsOfInit)).Select(static token => token.Secret)
            .Except(named.Values).Except([_api.Token]));
        Write(_directory.PathOf(RetiredTokens), string.Join('\n', _directory.Retired.Except([management])) + "\n");
        List<InitialToken> tokens = [.. named.Keys.Select(name => new InitialToken(name, named[name], null))];
        _directory.Edit((agent, text) => AgentFile.Set(AgentFile.WithSecrets(text, tokens), new Dictionary<string, string>
        {
            [HostEdit.Encrypt] = AgentFile.Quote(key),
            [ClientTokens.AgentKey] = AgentFile.Quote(named[agent?.Token.Name ?? NewCluster.ClientsToken]),
            [HostEdit.Tokens + AgentTokens.Dns] = AgentFile.Quote(named["dns"]),
        }));
        Write(_directory.PathOf(ManagementToken), named["management"] + "\n");
        Write(_directory.PathOf(MetricsToken), named["metrics"] + "\n");
    }

    /// <summary>A token that exists, if there is a fit one; else one that does not exist yet.</summary>
    private string Choose(string name, string? used)
    {
        if (Candidate(name, used) is { } secret && _taken.Add(secret))
            return secret;
        string made = NewCluster.NewSecret();
        _fates.NoteMadeUp(made);
        return made;
    }

    /// <summary>
    /// Of the tokens that commands have made for a name, the newest that members use, or else the newest. Otherwise the one in use, or
    /// its successor. Never one that this copy knows to be revoked.
    /// </summary>
    private string? Candidate(string name, string? used)
    {
        HashSet<string> retired = [.. _directory.Retired];
        bool IsFit(string? secret) =>
            _live.Exists(token => token.Secret == secret) && !retired.Contains(secret!) && !_fates.IsRevoked(secret!);
        bool IsHeld(LiveToken token) => _members.Exists(member => member.Secrets.Details.Contains(token.Mark, StringComparison.Ordinal));
        string? successor = used is null ? null : _directory.NewestSuccessors().GetValueOrDefault(used);
        bool IsMade(LiveToken token) => token.IsOfInit(name) || (token.Secret == used && token.IsOfCommand && IsHeld(token));
        return _live.Where(IsMade).OrderByDescending(IsHeld).Select(static token => token.Secret)
            .Concat([used, successor]).FirstOrDefault(IsFit);
    }

    private LiveToken? UsedBy(ListedMember member, string name) =>
        member.Secrets.Tokens.TryGetValue(name, out string? mark)
            ? _live.Find(token => token.Mark == mark && member.Secrets.Holds(member.Name, token.Secret))
            : null;

    /// <summary>Its agent token, if no other member uses that. Such a token ends with the member.</summary>
    private LiveToken? OwnOf(ListedMember member) => UsedBy(member, AgentTokens.Agent) is { } own
        && !_members.Exists(other => other.Name != member.Name && other.Secrets.Details.Contains(own.Mark, StringComparison.Ordinal))
        ? own
        : null;

    /// <summary>The token that most of the members use under a name, unless it is made for one node.</summary>
    private string? SharedBy(List<ListedMember> members, string name)
    {
        IEnumerable<string> secrets =
            from member in members
            let token = UsedBy(member, name)
            where token is { Nodes: [] } && !token.IsOfInit(NewCluster.AgentToken(member.Name, "").Name)
            select token.Secret;
        return secrets.GroupBy(static secret => secret).MaxBy(static users => users.Count())?.Key;
    }

    private IEnumerable<string> Unknown()
    {
        using X509Certificate2? signer = _directory.Signer();
        if (signer is null)
            yield return $"  The key of the CA. Put it into {Word(shown)}/{AuthorityKey}, or make a new CA with rotate ca.";
        if (_directory.Servers.Exists(static server => !File.Exists(Path.Join(server.Folder, KeyPair))))
            yield return "  The keys of the servers' certificates. rotate ca makes new ones, and so does tls cert renew.";
        string[] absent =
            [.. _directory.Tokens.Where(token => !_live.Exists(each => each.Secret == token.Secret)).Select(static t => t.Name)];
        if (absent.Length > 0)
            yield return $"  Tokens for {string.Join(", ", absent)}. It has new ones, which init -sync creates.";
        yield return "  Your own settings. Add them to a folder before you set up a new machine from it.";
    }
}
