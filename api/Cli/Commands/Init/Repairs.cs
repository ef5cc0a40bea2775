using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Doctor;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Gives valid secrets to members that have old ones: from files that were put back, or from before they were switched off.
/// </summary>
internal static class Repairs
{
    /// <summary>The only step of a command that has ended before.</summary>
    public static void AddForRepeat(Change change)
    {
        change.IsRepeat = true;
        Prepare(change);
        change.Add("Check that all members use valid secrets", async () =>
        {
            (await FolderProof.OfAsync(change, await change.EverywhereAsync())).NeedCurrent();
            var repair = new TokenRepair(change);
            bool isRestored = await change.Journal.IsRestoredAsync();
            if (isRestored)
                change.Report.Line("    A snapshot was restored: the members' tokens are created again, and the replaced ones deleted.");
            await repair.CreateLostAsync();
            if (change.Folder.Retired.Contains(change.Api.Token) && change.Rights.Secrets.Contains(change.Folder.Read(ManagementToken)))
                change.Api.Token = change.Folder.Read(ManagementToken);
            await OfCertificatesAsync(change);
            await new MemberTokens(change, []).SpreadAsync();
            // While a member lacks its token, the replaced one may be the only record of its rights.
            if (isRestored && change.Report.Broken.Count == 0)
            {
                await repair.DeleteRetiredAsync();
                await change.Journal.PutNumberBackAsync();
            }

            await OfGossipKeyAsync(change);
            await AfterTokensAsync(change);
            await repair.NameRevokedAsync();
        });
        change.Notes.Add("This has been done before, and no secret was replaced now. To do it again, give a new -id.");
    }

    /// <summary>A repair is judged by all secrets, and must work while another datacenter is away.</summary>
    public static void Prepare(Change change)
    {
        change.Others.MayBeSilent = true;
        change.Judged.UnionWith([Topics.Tokens, Topics.Certificates, Topics.Encryption]);
    }

    /// <summary>Reports who still holds a deleted token, and keeps the rights of those in use for the time after a restore.</summary>
    public static async Task AfterTokensAsync(Change change)
    {
        List<ListedMember> members = await change.EverywhereAsync();
        TokenHolders.ReportLost(change, members);
        await change.Rights.KeepAsync(members.SelectMany(static member => member.Secrets.AllTokens), change.Journal.Next);
    }

    /// <summary>The keyring decides, because it is what a new member needs.</summary>
    public static async Task OfGossipKeyAsync(Change change)
    {
        if (await change.Keyrings.CurrentAsync() is not { } key)
            return;
        ILookup<string, string> keyrings = await change.Keyrings.ByDatacenterAsync();
        // Another datacenter may have keys of its own.
        bool HasOwnKey(ListedMember member) => member.IsForeign
            && (!keyrings[member.Datacenter].Contains(key) || keyrings[member.Datacenter].Any(member.Secrets.Uses));
        await SpreadGossipKeyAsync(change, key, member => !member.Secrets.HasKey || member.Secrets.Uses(key) || HasOwnKey(member));
    }

    public static Task SpreadGossipKeyAsync(Change change, string key, Func<ListedMember, bool> isInUse)
    {
        (change.Folder as ClusterDirectory)?.Edit((_, text) => AgentFile.Set(text, HostEdit.Encrypt, AgentFile.Quote(key)));
        var edit = new HostEdit { Settings = { [HostEdit.Encrypt] = AgentFile.Quote(key) } };
        return new Spreading(change, _ => edit, isInUse) { IsGlobal = true }.RunAsync();
    }

    /// <summary>Gives members the CAs of the folder, and a certificate of its CA if they have another.</summary>
    public static async Task OfCertificatesAsync(Change change)
    {
        (List<X509Certificate2> all, List<X509Certificate2> retired) = (change.Folder.Authorities, change.Folder.RetiredAuthorities);
        List<ListedMember> members = await change.Api.MembersAsync();
        // Otherwise the folder is wrong, and not the cluster.
        if (!members.Exists(member => member.IsServer && IsOf(member, [.. all, .. retired])))
            return;
        List<X509Certificate2> wanted = [.. all.Where((each, at) => at == 0 || members.Exists(member => member.Secrets.Uses(each)))];
        using X509Certificate2? signer = change.Folder.Signer();
        bool NeedsPair(ListedMember member) => member.Secrets.HasCertificateFile
            && ((!IsOf(member, all) && (member.IsServer || IsOf(member, retired))) || member.Secrets.Has(UsedSecrets.RefusesFiles));
        if (signer is null && members.Find(member => !change.IsAway(member) && NeedsPair(member)) is { } needy)
        {
            change.Report.Broken[needy.Name] = $"it needs a certificate, and {change.Shown} lacks the key of the CA. "
                + $"Run {change.Io.ProgramName} rotate ca, which makes a new one";
            return;
        }

        HostEdit EditOf(ListedMember member) => new()
        {
            Trusted = text => Pem.Edit(text, retired, wanted),
            // The folder of -out has the member's last pair.
            KeyPair = NeedsPair(member) && signer is not null && change.Folder is ClusterDirectory directory
                ? present => PairFor(directory, member.Name, signer, present, change.Io.Time)
                : null,
        };
        await new Spreading(change, EditOf, member => !member.Secrets.Has(UsedSecrets.VerifiesServers) || !(NeedsPair(member)
            || member.Secrets.Has(UsedSecrets.RefusesFiles) || wanted.Exists(member.Secrets.Lacks) || retired.Exists(member.Secrets.Uses)))
            .RunAsync();
    }

    /// <summary>Servers with certificates of a retired CA must not get the token, so they are mended before any is asked.</summary>
    public static async Task OfServersAsync(Change change)
    {
        (ClusterDirectory directory, TimeProvider time) = (change.Directory, change.Io.Time);
        using X509Certificate2? signer = directory.Signer();
        if (change.Remote is null || signer is null || change.Api.Given is not null || directory.RetiredAuthorities is not [_, ..] retired)
            return;
        async Task<bool> IsOutdatedAsync(KnownAgent server) =>
            await Pem.FetchAsync(server.Address, ClusterApi.Port, time, change.Cancellation)
            is { } presented && retired.Exists(each => each.Subject == presented.Issuer);
        foreach (KnownAgent server in directory.Servers)
        {
            if (!await IsOutdatedAsync(server))
                continue;
            var edit = new HostEdit
            {
                Trusted = text => Pem.Edit(text, retired, [directory.Authorities[0]]),
                KeyPair = present => PairFor(directory, server.Node, signer, present, time),
            };
            var member = new ListedMember(server.Node, server.Address, IsAlive: true, new("", ""));
            if (await change.Remote.EditAsync(member, server, edit, change.Cancellation) is null)
                await change.UntilAsync(async () => await IsOutdatedAsync(server) ? $"{server.Node} keeps its old certificate." : null);
        }
    }

    /// <summary>Returns a new pair with the names of the directory's certificate for a node, or else of the one that it has.</summary>
    public static string PairFor(ClusterDirectory? directory, string node, X509Certificate2 signer, string? present, TimeProvider time)
    {
        KnownAgent? server = directory?.Servers.Find(each => each.Node == node);
        // A hand-made certificate may have names that an adopted directory does not know.
        bool hasOwnNames = directory is { IsAdopted: true } && present?.Contains("END CERTIFICATE", StringComparison.Ordinal) == true;
        using X509Certificate2 model = server is not null && !hasOwnNames && File.Exists(Path.Join(server.Folder, KeyPair))
            ? CertificateIn(Path.Join(server.Folder, KeyPair))
            : X509Certificate2.CreateFromPem(present);
        // A host chooses what its files have.
        return server is null && model.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static names => names.EnumerateDnsNames()).Append(model.GetNameInfo(X509NameType.SimpleName, forIssuer: false))
            .Any(static name => name.ToUpperInvariant().TrimEnd('.').Split('.') is [.., "SERVER" or "*", _, _] or ["*", _])
            ? throw new FormatException("it is no server, but its certificate names one. Give it a client's, as rotate ca -out does")
            : Renewed(signer, model, time);
    }

    public static bool IsOf(ListedMember member, List<X509Certificate2> authorities) =>
        authorities.Exists(each => member.Secrets.IsIssuedBy(each.Subject));
}
