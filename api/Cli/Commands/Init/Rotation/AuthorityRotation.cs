using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Runtime.Mesh;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>
/// The steps that replace the CA of the agents. Both are trusted until every live member has a certificate of the new one.
/// </summary>
internal sealed class AuthorityRotation(Change change)
{
    private readonly WorkFolder _folder = change.Folder;
    private readonly ClusterDirectory? _directory = change.Folder as ClusterDirectory;
    private readonly TimeProvider _time = change.Io.Time;
    private List<X509Certificate2> _old = [];
    private X509Certificate2 _next = null!;
    private string _pair = "";

    public async Task AddAsync(bool onlyPrepares)
    {
        if (await change.Api.IsFederatedAsync())
            throw new IOException("Other datacenters trust this CA, and would lose contact. Replace it by hand: see cli.md, 13.3.");
        List<ListedMember> members = await change.Api.MembersAsync();
        foreach (ListedMember member in members.Where(static member => member.IsAlive && member.IsServer))
        {
            if (change.IsAway(member)
                || _directory?.Servers.Exists(server => server.Node == member.Name && server.Is(member.Address)) == false)
            {
                throw new IOException($"The server {member.Name} would lose contact with the others: it is skipped, or {change.Shown} "
                    + $"does not have it at {member.Address}. Correct that, or stop the server.");
            }
        }

        List<X509Certificate2> known = _folder.Authorities is [_, ..] own ? own : Adoption.AuthoritiesOf(change.Api.Given!, members);
        if (!members.Exists(member => member.IsServer && Repairs.IsOf(member, [.. known, .. _folder.RetiredAuthorities])))
            throw new IOException($"The servers have certificates of another CA than {change.Shown}/{Authority}: it is outdated.");
        // The files of -out replace a host's CAs whole.
        string[] marks = [.. known.Select(static each => UsedSecrets.MarkOf(each.ExportCertificatePem()))];
        if (_directory is null && _folder.Authorities.Count == 0
            && members.Find(member => member.IsServer && member.IsAlive && member.Secrets.Authorities.Except(marks).Any()) is { } wider)
            throw new IOException($"{CliOutput.Plain(wider.Name)} trusts a CA that -ca-file lacks. Name a copy of its ca_file there.");
        change.Add("Make a new CA, and wait until all members trust both", () => TrustAsync(known, members, onlyPrepares));
        change.Notes.Add($"Give {change.Shown}/{Authority} to Prometheus and other callers of port 8501."
            + (onlyPrepares ? $" Then run: {change.Io.ProgramName} rotate ca {change.Place}" : ""));
        if (onlyPrepares)
            return;
        change.Judged.Add(Topics.Certificates);
        change.Add("Give the servers certificates of the new CA", IssueAsync);
        change.Add("Remove the old CA", RemoveOldAsync);
    }

    private static string PairName(string node) => $"pair-{UsedSecrets.MarkOf(node)}";

    private static bool HasNoTls(ListedMember member) =>
        member.Secrets.IsReported && !member.Secrets.Has(UsedSecrets.VerifiesServers) && !member.Secrets.HasCertificateFile;

    private Task TrustAsync(List<X509Certificate2> known, List<ListedMember> members, bool onlyPrepares)
    {
        _pair = change.Journal.Kept("new-ca", () => _folder.Read(NextAuthority) is [_, ..] made
            && !members.Exists(member => Repairs.IsOf(member, Pem.Read(made))) ? made + "\n" : NewAuthority());
        _next = Pem.Read(_pair)[0];
        // A CA that no member knows is that of the API alone.
        _old = Pem.Read(change.Journal.Kept("old-ca", () => Pem.Write(known.Except([_next])
            .Where(each => _directory is { IsAdopted: false } || members.Exists(member => member.Secrets.Uses(each))))));
        if (onlyPrepares)
            Write(_folder.PathOf(NextAuthority), _pair);
        Write(_folder.PathOf(Authority), Pem.Write([.. known, _next]));
        _directory?.EditTrusted(WithBoth);
        // One that refuses its files can take the CA only together with a certificate.
        return new Spreading(change, _ => new HostEdit { Trusted = WithBoth },
            member => HasNoTls(member) || member.Secrets.Uses(_next) || (Refuses(member) && !onlyPrepares)).RunAsync();
    }

    /// <summary>A member may lack the old CA, too.</summary>
    private string WithBoth(string bundle) => Pem.Write([.. Pem.Read(bundle), .. _folder.Authorities.Intersect(_old), _next]);

    private static bool Refuses(ListedMember member) => member.Secrets.Has(UsedSecrets.RefusesFiles);

    private bool IsServed(ListedMember member) => !member.Secrets.IsReported ? _directory is null
        : !Refuses(member) && (!member.Secrets.HasCertificateFile || Repairs.IsOf(member, [_next]));

    private async Task IssueAsync()
    {
        // Once it has signed, no later rotation may take it for a new one.
        File.Delete(_folder.PathOf(NextAuthority));
        using X509Certificate2 signer = X509Certificate2.CreateFromPem(_pair, _pair);
        string PairOf(string node, string? present) =>
            change.Journal.Kept(PairName(node), () => Repairs.PairFor(_directory, node, signer, present, _time));
        void WriteIntoDirectory()
        {
            foreach (KnownAgent server in _directory?.Servers ?? [])
            {
                if (File.Exists(Path.Join(server.Folder, KeyPair)) || change.Journal.Find(PairName(server.Node)).Length > 0)
                    Write(Path.Join(server.Folder, KeyPair), PairOf(server.Node, null));
            }
        }

        // The names of a hand-made server come from its own file.
        if (_directory is not { IsAdopted: true })
            WriteIntoDirectory();
        if (new[] { _folder.PathOf(ClusterApi.CallerPair), change.Api.Given?.ClientCertificate ?? "" }.Where(File.Exists)
            .Select(CertificateIn).FirstOrDefault(each => _old.Exists(ca => ca.Subject == each.Issuer)) is { } own)
        {
            Write(_folder.PathOf(ClusterApi.CallerPair), change.Journal.Kept("caller", () => Renewed(signer, own, _time)));
            change.Notes.Add($"Use {change.Shown}/{ClusterApi.CallerPair} as your -client-cert and -client-key from now on.");
        }

        HostEdit EditOf(ListedMember member) => new()
        {
            Trusted = member.Secrets.Uses(_next) && !Refuses(member) ? null : WithBoth,
            KeyPair = member.Secrets.HasCertificateFile && (_directory is not null || change.Journal.Find(PairName(member.Name)).Length > 0)
                ? present => PairOf(member.Name, present) : null,
        };
        await new Spreading(change, EditOf, IsServed)
        {
            Prepare = _directory is null ? members => MakePairsAsync(members, signer) : null,
        }.RunAsync();
        WriteIntoDirectory();
    }

    /// <summary>
    /// Without ssh, a server shows its names on its port. A client gets those of <c>tls cert create</c>, its name and its address.
    /// </summary>
    private async Task MakePairsAsync(List<ListedMember> members, X509Certificate2 signer)
    {
        string[] voters = [.. (await change.Api.GetAsync("/v1/operator/raft/configuration")).Field("Servers").Elements()
            .Where(static peer => peer.IsSet("Voter")).Select(static peer => peer.Text("Node"))];
        foreach (ListedMember member in members.Where(member => member.Secrets.HasCertificateFile && !IsServed(member)
            && change.Journal.Find(PairName(member.Name)).Length == 0))
        {
            // A member chooses its own role.
            if (member.IsServer && !voters.Contains(member.Name))
            {
                if (member.IsAlive)
                    throw new IOException($"The server {CliOutput.Plain(member.Name)} does not vote. Wait until it does, or stop it.");
                continue;
            }

            X509Certificate2? model = !member.IsServer || !member.IsAlive ? null
                : await Pem.FetchAsync(member.Address, member.Port, _time, change.Cancellation) ?? throw new IOException(
                    $"{member.Name} shows no certificate at {member.Address}, port {member.Port}. Run this on a host that reaches it.");
            string name = $"{(member.IsServer ? "server" : "client")}.{member.Datacenter}.consul";
            change.Journal.Kept(PairName(member.Name), () => model is not null ? Renewed(signer, model, _time) : NewKeyPair(
                signer, name, CertificateForm.Names([name, "localhost", .. HostNamesOf(member, members)],
                    [GoAddress.Parse(member.Address), IPAddress.Loopback]), _time));
        }
    }

    /// <summary>Returns its node name, unless that could pass for a server's. A member chooses its own name.</summary>
    private static string[] HostNamesOf(ListedMember member, List<ListedMember> members)
    {
        string[] labels = member.Name.ToUpperInvariant().Split('.');
        bool IsServers(ListedMember other) => other.IsServer && other != member && other.Name.ToUpperInvariant().Split('.')[0] == labels[0];
        bool isReserved = labels.Contains("SERVER") || labels[^1] == "CONSUL" || members.Exists(IsServers);
        return labels.All(ServerList.IsLabel) && !isReserved ? [member.Name] : [];
    }

    private async Task RemoveOldAsync()
    {
        // From here on, only the new CA may sign.
        Write(_folder.PathOf(Authority), Pem.Write([_next, .. _folder.Authorities]));
        Write(_folder.PathOf(AuthorityKey), Pem.KeyIn(_pair));
        List<X509Certificate2> retired = [.. _folder.RetiredAuthorities, .. _old];
        string Edited(string text) => Pem.Edit(text, retired, [_next]);
        _directory?.EditTrusted(Edited);
        await new Spreading(change, _ => new HostEdit { Trusted = Edited },
            member => HasNoTls(member) || (member.Secrets.Uses(_next) && !retired.Exists(member.Secrets.Uses))).RunAsync();
        Write(_folder.PathOf(RetiredAuthorities), Pem.Write(retired));
        List<X509Certificate2> both = _folder.Authorities;
        Write(_folder.PathOf(Authority), Pem.Write(both.Except(retired)));
        if (change.Api.Given is not null && await change.Api.AskForLeaderAsync(null) is { } refusal)
        {
            Write(_folder.PathOf(Authority), Pem.Write(both));
            throw new IOException($"{refusal}\nIf tls.https has a certificate of its own, renew it with {change.Shown}/{AuthorityKey}.");
        }

        // Files may have been put back meanwhile.
        await Repairs.OfCertificatesAsync(change);
    }

    private string NewAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 root = AgentAuthority.CreateRoot(key, "", [], _time, AgentAuthority.DefaultDays);
        return $"{root.ExportCertificatePem()}\n{key.ExportECPrivateKeyPem()}\n";
    }
}
