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

/// <summary>Returns the new text of one of <see cref="Edited"/>. The agent is null for a client without its own folder.</summary>
internal delegate string FileEdit(KnownAgent? agent, string file, string text);

/// <summary>The directory of a cluster that init has made. Each member reads the disk anew, and throws IOException at damage.</summary>
internal sealed class ClusterDirectory(string path)
{
    public List<KnownAgent> Servers => AgentsIn(ClusterFiles.Servers);

    /// <summary>The servers, and the clients with their own tokens.</summary>
    public List<KnownAgent> Agents => [.. Servers, .. AgentsIn(Nodes)];

    /// <summary>Former servers whose names no server has taken.</summary>
    public List<KnownAgent> Removed => [.. AgentsIn(ClusterFiles.Removed).ExceptBy(Servers.Select(NodeOf), NodeOf)];

    /// <summary>All tokens that the cluster should have.</summary>
    public List<InitialToken> Tokens =>
    [
        .. Agents.Select(static agent => agent.Token).Concat(Servers.SelectMany(static server => AgentFile.Tokens(TextIn(server.Folder))))
            .DistinctBy(static token => token.Name),
    ];

    /// <summary>Secrets of deleted tokens, which a restore can bring back.</summary>
    public string[] Retired => Read(RetiredTokens).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public static string FileIn(string folder) =>
        Path.Join(folder, File.Exists(Path.Join(folder, BesidePackage)) ? BesidePackage : Configuration);

    public static string TextIn(string folder) => File.ReadAllText(FileIn(folder));

    public string PathOf(params string[] parts) => Path.Join([path, .. parts]);

    /// <summary>Returns a file without the space around it; empty if it does not exist.</summary>
    public string Read(string name) => File.Exists(PathOf(name)) ? File.ReadAllText(PathOf(name)).Trim() : "";

    /// <summary>Keeps other commands out until the result is disposed.</summary>
    public FileStream Hold()
    {
        try
        {
            return new FileStream(PathOf("lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException taken) when (File.Exists(PathOf("lock")))
        {
            throw new IOException("Another command is using this directory. Wait for its end.", taken);
        }
    }

    public InitialToken Token(string name) => Tokens.Find(token => token.Name == name)
        ?? throw new IOException($"{FileIn(Servers[0].Folder)} lacks the block initial_tokens named {name}, as init wrote it.");

    public void Retire(IEnumerable<string> secrets) => Write(PathOf(RetiredTokens), string.Join('\n', Retired.Union(secrets)) + "\n");

    /// <summary>Edits the files of all agents.</summary>
    public void Edit(FileEdit edit)
    {
        foreach (KnownAgent? agent in (KnownAgent?[])[null, .. Agents])
        {
            foreach (string file in Edited)
            {
                string place = Path.Join(agent?.Folder ?? PathOf(Clients), file);
                if (File.Exists(place) && File.ReadAllText(place) is var text && edit(agent, file, text) is var next && next != text)
                    Write(place, next);
            }
        }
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
    public void Remove(KnownAgent agent)
    {
        Retire([agent.Token.Secret]);
        string place = PathOf(agent.IsServer ? ClusterFiles.Removed : Unfinished, Path.GetFileName(agent.Folder));
        Delete(place);
        Move(agent.Folder, place);
        DurableFile.Discard(Path.Join(place, KeyPair));
    }

    /// <summary>Returns a new certificate and key for a server.</summary>
    public string KeyPairOf(NewServer server, TimeProvider time)
    {
        string commonName = $"server.{AgentFile.Get(TextIn(PathOf(Clients)), "datacenter")}.consul";
        using X509Certificate2 root = X509Certificate2.CreateFromPem(Read(Authority), Read(AuthorityKey));
        return NewKeyPair(root, commonName, server.Names(commonName), time);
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

    private static string NodeOf(KnownAgent agent) => agent.Node;

    private List<KnownAgent> AgentsIn(string kind) => Directory.Exists(PathOf(kind))
        ? [.. Directory.GetDirectories(PathOf(kind)).Order(StringComparer.Ordinal).Select(folder => AgentIn(folder, kind != Nodes))]
        : [];

    private static KnownAgent AgentIn(string folder, bool isServer)
    {
        string text = TextIn(folder);
        string Needed(string key) => AgentFile.Get(text, key) is { Length: > 0 } value
            ? value
            : throw new IOException($"{FileIn(folder)} lacks the line {key} = \"...\", as init wrote it.");
        string node = Needed("node_name"), address = isServer ? Needed("bind_addr") : "";
        return isServer && ConfigReader.ParseAddress(address) is null
            ? throw new IOException($"bind_addr in {FileIn(folder)} must be the server's IP address.")
            : new KnownAgent(folder, isServer, node, address, NewCluster.AgentToken(node, Needed("agent")));
    }
}
