using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Config;
using Praetor.Runtime.Acl;
using Praetor.Storage;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A server, or a client with its own token.</summary>
/// <param name="Folder">Path of its files.</param>
/// <param name="IsServer">False for a client.</param>
/// <param name="Node">Its node name.</param>
/// <param name="Address">The address of a server.</param>
/// <param name="Token">Its agent token.</param>
internal sealed record KnownAgent(string Folder, bool IsServer, string Node, string Address, InitialToken Token)
{
    /// <summary>Its name or address, as the operator gave it.</summary>
    public string Host => IsNamed ? Path.GetFileName(Folder) : Address;

    public bool IsNamed => ConfigReader.ParseAddress(Path.GetFileName(Folder).Replace('-', ':')) is null;

    public bool Is(string name) => new[] { Node, Address, Path.GetFileName(Folder) }.Contains(name, StringComparer.OrdinalIgnoreCase);
}

/// <summary>
/// The directory of a cluster that init has made or adopted. Each member reads the disk, and throws IOException at damage.
/// </summary>
internal sealed class ClusterDirectory(string path) : WorkFolder(path)
{
    /// <summary>True if the hosts have files of their own, and not those of the directory.</summary>
    public bool IsAdopted => File.Exists(PathOf(Adopted));

    /// <summary>True if it has the Secrets of the chart, and no files of hosts.</summary>
    public bool IsOfKubernetes => File.Exists(PathOf(KubernetesSecrets.TlsManifest));

    public List<KnownAgent> Servers => IsOfKubernetes
        ? throw new IOException("This directory has the Secrets of the chart. Change that cluster with helm and kubectl.")
        : AgentsIn(ClusterFiles.Servers);

    /// <summary>The servers, and the clients with their own tokens.</summary>
    public List<KnownAgent> Agents => [.. Servers, .. AgentsIn(Nodes)];

    /// <summary>Former servers whose names no server has taken.</summary>
    public List<KnownAgent> Removed => [.. AgentsIn(ClusterFiles.Removed).ExceptBy(Servers.Select(NodeOf), NodeOf)];

    public override List<InitialToken> Tokens =>
    [
        .. Agents.Select(static agent => agent.Token).Concat(Servers.SelectMany(static server => AgentFile.Tokens(TextIn(server.Folder))))
            .DistinctBy(static token => token.Name),
    ];

    public static string FileIn(string folder) =>
        Path.Join(folder, File.Exists(Path.Join(folder, BesidePackage)) ? BesidePackage : Configuration);

    public static string TextIn(string folder) => File.ReadAllText(FileIn(folder));

    public override string? TokenOf(ListedMember member, string name) => name switch
    {
        _ when member is { IsServer: true, HasLeft: true } or { IsForeign: true } => null,
        AgentTokens.Agent => AgentFile.Get(TextIn(FolderOf(member)), HostEdit.Tokens + name),
        AgentTokens.Dns => AgentFile.Get(TextIn(PathOf(Clients)), HostEdit.Tokens + name),
        _ => null,
    };

    public InitialToken Token(string name) => Tokens.Find(token => token.Name == name)
        ?? throw new IOException($"{FileIn(Servers[0].Folder)} lacks the block initial_tokens named {name}, as init wrote it.");

    /// <summary>Edits the configuration of all agents. The agent is null for the clients without folders of their own.</summary>
    public void Edit(Func<KnownAgent?, string, string> edit)
    {
        foreach (KnownAgent? agent in (KnownAgent?[])[null, .. Agents])
            EditFile(FileIn(agent?.Folder ?? PathOf(Clients)), text => edit(agent, text));
    }

    public override void Replace(Dictionary<string, string> successors)
    {
        Edit((_, text) => AgentFile.Swap(text, successors));
        base.Replace(successors);
    }

    /// <summary>Edits the CAs that all agents trust.</summary>
    public void EditTrusted(Func<string, string> edit)
    {
        foreach (string folder in Agents.Select(static agent => agent.Folder).Prepend(PathOf(Clients)))
            EditFile(Path.Join(folder, Trusted), edit);
    }

    /// <summary>Makes the folder of a new agent from that of another, with the operator's own files. It appears whole.</summary>
    public void Add(string folder, string model, string configuration, string? keyPair)
    {
        string draft = PathOf(Unfinished, "draft");
        Delete(draft);
        foreach (string file in Directory.GetFiles(model, "*", SearchOption.AllDirectories).Where(file => file != FileIn(model)))
            DurableFile.Replace(Path.Join(draft, Path.GetRelativePath(model, file)), File.ReadAllBytes(file));
        Write(Path.Join(draft, BesidePackage), configuration);
        if (keyPair is not null)
            Write(Path.Join(draft, KeyPair), keyPair);
        Move(draft, folder);
    }

    /// <summary>Retires an agent's token, and takes its folder away.</summary>
    public void Remove(KnownAgent agent, bool retiresToken = true)
    {
        Retire(retiresToken ? [agent.Token.Secret] : []);
        string place = PathOf(agent.IsServer ? ClusterFiles.Removed : Unfinished, Path.GetFileName(agent.Folder));
        Delete(place);
        Move(agent.Folder, place);
        DurableFile.Discard(Path.Join(place, KeyPair));
    }

    /// <summary>Returns a new certificate and key for a server. Without the key of the CA, it is the operator's own.</summary>
    public string KeyPairOf(NewServer server, TimeProvider time)
    {
        string commonName = $"server.{AgentFile.Get(TextIn(PathOf(Clients)), "datacenter")}.consul";
        using X509Certificate2? root = Signer();
        if (root is not null)
            return NewKeyPair(root, commonName, server.Names(commonName), time);
        string own = Path.Join(OwnCertificates, $"{server.Folder}.pem");
        string? fault = Read(own).Length == 0 ? "does not exist" : FaultOf(Read(own), commonName, time.GetUtcNow());
        return fault is null ? Read(own) + "\n" : throw new IOException($"The directory lacks the key of the CA, and its {own} {fault}. "
            + $"Put a certificate of your CA for {commonName} there, with its key. Or put the key of the CA into {AuthorityKey}.");
    }

    public static void Move(string from, string to)
    {
        DurableFile.CreateDirectory(Path.GetDirectoryName(to)!);
        Directory.Move(from, to);
        DurableFile.SyncDirectory(Path.GetDirectoryName(to)!);
    }

    public static void Delete(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }

    /// <summary>Returns why agents would refuse a server's certificate and key, or null.</summary>
    private string? FaultOf(string pair, string name, DateTimeOffset now)
    {
        try
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(pair, pair);
            if (!certificate.MatchesHostname(name))
                return "has other names";
            if (certificate.NotAfter.ToUniversalTime() <= now.UtcDateTime)
                return "has expired";
            HashSet<string> issuers = [.. Pem.Read(pair).Select(static each => each.Issuer)];
            return Authorities.Exists(each => issuers.Contains(each.Subject)) ? null : $"is of no CA in {Authority}";
        }
        catch (Exception unfit) when (unfit is CryptographicException or ArgumentException)
        {
            return "has no certificate with its key";
        }
    }

    private static void EditFile(string place, Func<string, string> edit)
    {
        if (File.Exists(place) && File.ReadAllText(place) is var text && edit(text) is var next && next != text)
            Write(place, next);
    }

    private string FolderOf(ListedMember member) => (member.IsServer ? Servers.Find(server => server.Node == member.Name)?.Folder
        : OutFolder.IsName(member.Name) && Directory.Exists(PathOf(Nodes, member.Name)) ? PathOf(Nodes, member.Name)
        : PathOf(Clients)) ?? throw new IOException($"The directory lacks the server {CliOutput.Plain(member.Name)}. Run init -adopt.");

    private static string NodeOf(KnownAgent agent) => agent.Node;

    private List<KnownAgent> AgentsIn(string kind) => Directory.Exists(PathOf(kind))
        ? [.. Directory.GetDirectories(PathOf(kind)).Order(StringComparer.Ordinal).Select(folder => AgentIn(folder, kind != Nodes))]
        : [];

    private static KnownAgent AgentIn(string folder, bool isServer)
    {
        Core.Hcl.HclObject text = AgentFile.Parse(TextIn(folder));
        string Needed(string key) => AgentFile.Get(text, key) is { Length: > 0 } value
            ? value
            : throw new IOException($"{FileIn(folder)} lacks the line {key} = \"...\", as init wrote it.");
        string node = Needed("node_name"), address = isServer ? Needed("bind_addr") : "";
        return isServer && ConfigReader.ParseAddress(address) is null
            ? throw new IOException($"bind_addr in {FileIn(folder)} must be the server's IP address.")
            : new KnownAgent(folder, isServer, node, address, NewCluster.AgentToken(node, Needed(HostEdit.Tokens + AgentTokens.Agent)));
    }
}
