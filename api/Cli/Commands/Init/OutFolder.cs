using Praetor.Api.Hosting.Gossip;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The folder of -out. It has the newest small files of each host, which the operator's own tools distribute.</summary>
internal sealed class OutFolder(string path) : WorkFolder(path)
{
    public const string Hosts = "hosts";

    public override string? TokenOf(ListedMember member, string name) =>
        IsName(member.Name) && AgentFile.Get(Read(Path.Join(Hosts, member.Name, HostEdit.TokensFile)), HostEdit.Tokens + name) is
            [_, ..] secret ? secret : null;

    /// <summary>Writes the files of a member. True if one has changed.</summary>
    public bool Edit(ListedMember member, HostEdit edit)
    {
        if (!IsName(member.Name))
            throw new IOException($"The node name {CliOutput.Plain(member.Name)} cannot name a folder. Leave it out with -skip.");
        string Present(string name) => Read(Path.Join(Hosts, member.Name, name));
        Dictionary<string, string> files = edit.SmallFiles(edit.Settings.Keys, Present);
        if (edit.Trusted is { } trust)
            files[Trusted] = trust(Present(Trusted) is [_, ..] written ? written : Pem.Write(Authorities.Where(member.Secrets.Uses)));
        if (edit.KeyPair?.Invoke(null) is { } pair)
        {
            if (member.Secrets.Has(UsedSecrets.HasKeyFile))
                (files["tls/cert.pem"], files["tls/key.pem"]) = (Pem.Write(Pem.Read(pair)), Pem.KeyIn(pair));
            else
                files[KeyPair] = pair;
        }

        string[] changed = [.. files.Keys.Where(name => Present(name) != files[name].Trim())];
        Array.ForEach(changed, name => Write(PathOf(Hosts, member.Name, name), files[name]));
        return changed.Length > 0;
    }

    /// <summary>The names of all files of a member, relative to its folder.</summary>
    public string[] FilesOf(string node) => !IsName(node) || !Directory.Exists(PathOf(Hosts, node)) ? [] :
    [
        .. Directory.GetFiles(PathOf(Hosts, node), "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(PathOf(Hosts, node), file).Replace('\\', '/')).Order(StringComparer.Ordinal),
    ];

    public void Remove(string node)
    {
        if (IsName(node))
            ClusterDirectory.Delete(PathOf(Hosts, node));
    }

    /// <summary>A member chooses its own name.</summary>
    public static bool IsName(string node) =>
        node is [not ('-' or '.'), ..] and { Length: <= 200 }
            && node.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
}
