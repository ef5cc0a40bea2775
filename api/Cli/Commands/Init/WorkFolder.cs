using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Where a change keeps its journal and the CA: the directory of init, or the folder of -out. Each member reads the disk.
/// </summary>
internal abstract class WorkFolder(string path)
{
    /// <summary>Secrets of deleted tokens, which a restore can bring back.</summary>
    public string[] Retired => Lines(RetiredTokens);

    /// <summary>The named tokens that the cluster should have. Only a directory has any.</summary>
    public virtual List<InitialToken> Tokens => [];

    /// <summary>The secrets that the cluster should have, whether or not a member uses them.</summary>
    public IEnumerable<string> OwnSecrets => Tokens.Select(static token => token.Secret).Append(Read(ManagementToken));

    /// <summary>The CAs that callers trust. The first is that of <see cref="AuthorityKey"/>.</summary>
    public List<X509Certificate2> Authorities => Pem.Read(Read(Authority));

    public List<X509Certificate2> RetiredAuthorities => Pem.Read(Read(ClusterFiles.RetiredAuthorities));

    public string PathOf(params string[] parts) => Path.Join([path, .. parts]);

    /// <summary>Returns a file without the space around it; empty if it does not exist.</summary>
    public string Read(string name) => File.Exists(PathOf(name)) ? File.ReadAllText(PathOf(name)).Trim() : "";

    public string[] Lines(string name) => Read(name).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public void AddLines(string name, IEnumerable<string> lines) => Write(PathOf(name), string.Join('\n', Lines(name).Union(lines)) + "\n");

    public void Retire(IEnumerable<string> secrets) => AddLines(RetiredTokens, secrets);

    /// <summary>Puts new tokens in the place of old ones, and retires those.</summary>
    /// <param name="successors">New secrets, by the old ones.</param>
    public virtual void Replace(Dictionary<string, string> successors)
    {
        foreach (string file in (string[])[ManagementToken, MetricsToken])
        {
            if (successors.TryGetValue(Read(file), out string? next))
                Write(PathOf(file), next + "\n");
        }

        AddLines(Successors, successors.Select(static pair => $"{pair.Key} {pair.Value}"));
        Retire(successors.Keys);
    }

    /// <summary>Returns the newest successor of each token that a rotation has replaced.</summary>
    public Dictionary<string, string> NewestSuccessors()
    {
        Dictionary<string, string> newest = [];
        foreach (string line in Enumerable.Reverse(Lines(Successors)))
        {
            if (line.Split(' ') is [var old, var next])
                newest.TryAdd(old, newest.GetValueOrDefault(next, next));
        }

        return newest;
    }

    /// <summary>Returns the token that a member should have under a name of <c>acl.tokens</c>; null if that is not known here.</summary>
    public abstract string? TokenOf(ListedMember member, string name);

    /// <summary>Returns the first CA with its key; null if the key is not here.</summary>
    public X509Certificate2? Signer()
    {
        try
        {
            return X509Certificate2.CreateFromPem(Read(Authority), Read(AuthorityKey));
        }
        catch (Exception lacking) when (lacking is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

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
}
