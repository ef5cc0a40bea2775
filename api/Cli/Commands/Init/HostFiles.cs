using Praetor.Core.Hcl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A file of a host. Its path is absolute, or a name in the directory of the configuration.</summary>
internal sealed record HostFile(string Path, string Text);

/// <summary>
/// The configuration of one host, and what a <see cref="HostEdit"/> makes of its files. Refusals are FormatException. Pure.
/// </summary>
internal sealed class HostFiles
{
    private readonly List<HostFile> _configuration;
    private readonly List<HclObject> _parsed;
    private readonly List<HostFile> _others = [];
    private readonly string _directory;

    public HostFiles(List<HostFile> configuration, string directory = Installed)
    {
        _directory = directory;
        // In the order in which the agent reads them.
        _configuration = [.. configuration.OrderBy(static file => file.Path, StringComparer.Ordinal)];
        _parsed = _configuration.ConvertAll(static file => AgentFile.Parse(file.Text));
        First = _configuration.FirstOrDefault()?.Path ?? throw new FormatException($"{Installed} has no configuration");
    }

    /// <summary>The name of one of its files.</summary>
    public string First { get; }

    public string Setting(string key) => _parsed.FindLast(file => AgentFile.Has(file, key)) is { } last ? AgentFile.Get(last, key) : "";

    /// <summary>Returns the paths of the further files that an edit needs. Pass those files to <see cref="Add"/>.</summary>
    public List<string> OfTls(HostEdit edit) =>
    [
        .. edit.Trusted is null ? [] : new[] { PathOf("ca_file") },
        .. edit.KeyPair is null ? [] : new[] { PathOf("cert_file"), PathOf("key_file") },
    ];

    public void Add(List<HostFile> files) => _others.AddRange(files);

    /// <summary>Returns the files that change.</summary>
    public List<HostFile> Edited(HostEdit edit)
    {
        Dictionary<string, string> next = [];
        foreach (HostFile file in _configuration.Where(static file => IsHcl(file.Path)))
        {
            string text = AgentFile.Set(file.Text, edit.Settings);
            next[file.Path] = file.Path is Configuration or BesidePackage ? edit.OwnFile?.Invoke(text) ?? text : text;
        }

        foreach (HostFile file in _configuration.Where(_ => edit.Successors.Count > 0))
        {
            next[file.Path] = edit.Successors.Keys.Aggregate(next.GetValueOrDefault(file.Path, file.Text),
                (text, old) => text.Replace(old, edit.Successors[old], StringComparison.Ordinal));
        }

        // What JSON sets, or an older name of a key, or nothing, is overridden.
        bool IsEdited(string key) => _parsed.FindLastIndex(file => AgentFile.Has(file, key)) is >= 0 and int at
            && IsHcl(_configuration[at].Path);
        foreach ((string name, string text) in edit.SmallFiles([.. edit.Settings.Keys.Where(key => !IsEdited(key))], TextOf))
            next[name] = text;
        if (edit.Trusted is { } trust)
            next[PathOf("ca_file")] = trust(TextOf(PathOf("ca_file")));
        if (edit.KeyPair?.Invoke(TextOf(PathOf("cert_file"))) is { } pair)
        {
            next[PathOf("key_file")] = Pem.KeyIn(pair);
            next[PathOf("cert_file")] = PathOf("cert_file") == PathOf("key_file") ? pair : Pem.Write(Pem.Read(pair));
        }

        return [.. next.Keys.Where(path => next[path] != TextOf(path)).Select(path => new HostFile(path, next[path]))];
    }

    private static bool IsHcl(string path) => path.EndsWith(".hcl", StringComparison.Ordinal);

    private string TextOf(string path) => _configuration.Concat(_others).FirstOrDefault(file => file.Path == path)?.Text ?? "";

    /// <summary>Root writes there, and the agent's user may have chosen the path. The CAs of the system must not change either.</summary>
    private string PathOf(string key)
    {
        string path = Core.Texts.FirstOf(Setting($"tls.internal_rpc.{key}"), Setting($"tls.defaults.{key}"), Setting(key));
        string[] steps = path.Split('/');
        return steps is ["", ..] && !steps.Contains("..") && (path.StartsWith($"{_directory}/", StringComparison.Ordinal)
            || steps[..^1].Any(static step => step.StartsWith("consul", StringComparison.Ordinal)))
            ? path
            : throw new FormatException($"its {key} is not in a directory of Consul, such as {Installed}. Move it there, or use -out");
    }
}
