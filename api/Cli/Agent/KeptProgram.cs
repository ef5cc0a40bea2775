using System.Text;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Move;
using Praetor.Core.Background;
using Praetor.Runtime.Processes;
using Praetor.Storage;

namespace Praetor.Api.Cli.Agent;

/// <summary>Asks the program of Consul that a front has kept, without starting an agent.</summary>
/// <param name="program">Its path.</param>
/// <param name="input">The sources of its configuration.</param>
internal sealed class KeptProgram(string program, ConfigInput input)
{
    private static readonly TimeSpan s_versionLimit = TimeSpan.FromSeconds(30);

    /// <summary>After the installation, <c>consul</c> and a new copy of it are this program, which would leave the cluster.</summary>
    /// <exception cref="ChildStartException">It is this program.</exception>
    public void RefusePraetor()
    {
        static long SizeOf(string path) => ((FileInfo?)File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)).Length;
        if (File.Exists(program) && File.Exists(Environment.ProcessPath) && SizeOf(program) == SizeOf(Environment.ProcessPath))
            throw new ChildStartException($"{program} is Praetor itself. Name a copy of the program that this host ran before");
    }

    /// <summary>Returns null if the program does not tell it.</summary>
    public async Task<Version?> VersionAsync(TimeProvider time)
    {
        using var limit = time.Deadline(s_versionLimit);
        try
        {
            (_, string output) = await RunAsync(["version"], limit.Token).ConfigureAwait(false);
            return output.Split("Consul v") is [_, var rest, ..] && Version.TryParse(rest.Split('\n', '-', '+', ' ')[0], out Version? told)
                ? told
                : null;
        }
        catch (Exception silent) when (silent is ChildStartException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Returns what its <c>validate</c> has against today's files and the flags, or null.</summary>
    /// <param name="folder">Is made for the flags, because that command takes only files, and deleted.</param>
    /// <param name="cancellation">Kills the command.</param>
    /// <exception cref="ChildStartException">The program cannot be run.</exception>
    public async Task<string?> ValidateAsync(string folder, CancellationToken cancellation)
    {
        RefusePraetor();
        List<ConfigSource> sources = [];
        // -config-format would also apply to the files of the flags, so copies tell their format by their names.
        if (input.Format is not null && ConfigFiles.Read(input.Paths, input.Format, sources, []) is { } unreadable)
            return unreadable;
        // Before 1.9, the flags of the UI stood for other keys.
        var flags = ConfigValue.OfMembers(input.Flags.Members.Where(static each => each.Key != "ui_config"));
        sources.Add(new ConfigSource("flags", ConfigSource.Json, flags.JsonText()));
        sources.AddRange(input.Fragments.Select(static text => new ConfigSource("flags", ConfigSource.Hcl, text)));
        List<string> words = ["validate", .. input.Format is null ? input.Paths : []];
        DurableFile.CreateDirectory(folder);
        try
        {
            foreach (ConfigSource source in sources)
            {
                words.Add(Path.Join(folder, $"{words.Count}-{Path.GetFileName(source.Name)}.{source.Format}"));
                DurableFile.Replace(words[^1], Encoding.UTF8.GetBytes(source.Text), isSynced: false);
            }

            (int code, string output) = await RunAsync(words, cancellation).ConfigureAwait(false);
            // A script around the program has appended a flag of the agent, which is taken for a file. So it runs, but cannot judge.
            return code == 0 || output.Contains("Open failed on -", StringComparison.Ordinal) ? null : $"exit code {code}: {output.Trim()}";
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task<(int Code, string Output)> RunAsync(List<string> words, CancellationToken cancellation)
    {
        ChildProcess child;
        lock (ChildConnections.WorkingDirectory)
            child = ChildProcess.Start(new ChildCommand([program, .. words]));
        await using (child.ConfigureAwait(false))
        {
            using var reader = new StreamReader(child.Output, leaveOpen: true);
            string output = await reader.ReadToEndAsync(cancellation).ConfigureAwait(false);
            return (await child.WaitForExitAsync(cancellation).ConfigureAwait(false), output);
        }
    }
}
