using Praetor.Api.Cli.Flags;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.S3;
using Praetor.Runtime.Backups;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>The argument FILE of a command, which may be an address in S3, and the flags for that (cli 12).</summary>
internal sealed class SnapshotSource
{
    private readonly Dictionary<CliFlag, string> _keys = [];

    /// <summary>Declares the flags.</summary>
    public SnapshotSource(Func<CliFlag, CliFlag> declare)
    {
        foreach (S3Key key in S3Settings.AccessKeys)
            _keys[declare(FlagOf(key))] = key.Name;
    }

    /// <summary>The flag that sets a key.</summary>
    public static CliFlag FlagOf(S3Key key)
    {
        string name = $"aws-{key.Name.Replace('_', '-')}";
        return key.IsSwitch ? new BoolFlag(name, key.Help) : new StringFlag(name, key.Help);
    }

    /// <summary>Reaches a cloud with the environment of a command.</summary>
    public static CloudClient CloudOf(CliIo io) => new(io.Time, io.Environment, File.ReadAllBytesAsync);

    /// <summary>Runs a command with the path of its file. A download lies in a private directory until the command ends.</summary>
    public async Task<int> UseAsync(CliCall call, Func<string, CancellationToken, Task<int>> run, CancellationToken cancellation)
    {
        if (call.Arguments.Count == 0)
            return call.Io.Fail("Missing FILE argument");
        call.RequireAtMost(1);
        if (!BackupFile.IsInBucket(call.Arguments[0]))
        {
            return _keys.Keys.FirstOrDefault(flag => flag.IsSet(call.Flags)) is { } needless
                ? call.Io.Fail($"-{needless.Name} needs an address such as s3://BUCKET/KEY in place of the file")
                : await run(call.Arguments[0], cancellation).ConfigureAwait(false);
        }

        using var interrupts = new Interrupts(cancellation);
        CancellationToken ended = interrupts.Token;
        DirectoryInfo? folder = null;
        try
        {
            folder = Directory.CreateTempSubdirectory("praetor-");
            string path = Path.Join(folder.FullName, "download.snap");
            await Task.Factory.StartNew(() => Download(call, path, ended), ended, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
            return await run(path, ended).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return call.Io.Fail($"Error downloading snapshot: {failed.Message}");
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return call.Io.Fail("Interrupted");
        }
        finally
        {
            folder?.Delete(recursive: true);
        }
    }

    private void Download(CliCall call, string path, CancellationToken cancellation)
    {
        string[] address = call.Arguments[0][BackupFile.Scheme.Length..].Split('/', 2);
        Dictionary<string, string> values = new() { ["s3_bucket"] = address[0] };
        foreach ((CliFlag flag, string name) in _keys)
        {
            if (flag.IsSet(call.Flags))
                values[name] = flag is StringFlag text ? text.Get(call.Flags) : ((BoolFlag)flag).Get(call.Flags) ? "true" : "false";
        }

        var bucket = new S3Bucket(new S3Settings(values), CloudOf(call.Io));
        string key = address.Length > 1 ? address[1] : "";
        using FileStream file = File.Create(path);
        if (key.Length > 0 && !key.EndsWith('/'))
        {
            bucket.Download(key, file, headBytes: 0, cancellation);
            return;
        }

        key = NewestBackup.Download(bucket, key, file, call.Io.Error.WriteLine, cancellation);
        call.Io.Error.WriteLine($"Newest good snapshot: {bucket.Address}{key}");
    }
}
