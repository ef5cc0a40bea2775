using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A command that asks a running cluster from the directory of init, or with the flags of a client (cli 13.2).</summary>
internal abstract class FolderCommand : ClientCommand
{
    private readonly StringFlag _directory;
    private readonly StringFlag? _out;
    private readonly StringFlag _format;

    protected FolderCommand(bool hasOut) : base(ClientFlagGroups.Client)
    {
        _directory = Declare(Flag("Directory of the cluster, which init creates. The default is cluster."));
        _out = !hasOut ? null : Declare(new StringFlag("out", "Works without that directory and without ssh: asks the agent of -http-addr, "
            + "and writes the new files of each host into this folder."));
        _format = Declare(new StringFlag("format", "Output format: pretty or json. The default is pretty.", unset: "pretty"));
    }

    public override bool TakesFlagsAnywhere => true;

    protected bool HasOut(CliCall call) => _out?.IsSet(call.Flags) == true;

    protected bool HasClientFlags(CliCall call) => Client.All.Any(flag => flag.IsSet(call.Flags));

    protected bool HasFormat(CliCall call) => _format.IsSet(call.Flags);

    protected string DirectoryOf(CliCall call) => Path.TrimEndingDirectorySeparator((HasOut(call) ? _out! : _directory).Get(call.Flags));

    /// <summary>Returns what the flags and variables of a client say.</summary>
    protected ClientSettings SettingsOf(CliCall call) =>
        Client.Resolve(call, withToken: true, out ClientSettings settings) is { } error ? throw new IOException(error) : settings;

    /// <summary>Returns how a folder's cluster is asked; null for the servers of a directory.</summary>
    protected ClientSettings? SettingsOf(CliCall call, WorkFolder folder) => folder is OutFolder ? SettingsOf(call)
        : HasClientFlags(call) ? throw new IOException("The directory has the address, the CA and the token. Other ones need -out.")
        : folder.Lines(Adopted) is [var address, .. var name] ? new() { Address = address, TlsServerName = name.FirstOrDefault() }
        : null;

    /// <summary>Reports the failures of some work, and returns its exit code.</summary>
    protected async Task<int> ReportAsync(CliCall call, Func<ChangeReport, Task<int>> work)
    {
        if (_format.Get(call.Flags) is not ("pretty" or "json"))
            return call.Io.Fail($"Invalid format {Core.Codec.GoQuote.Quote(_format.Get(call.Flags))}: use pretty or json");
        var report = new ChangeReport(call.Io, _format.Get(call.Flags) == "json");
        try
        {
            return HasOut(call) && (_directory.IsSet(call.Flags) || DirectoryOf(call).Length == 0)
                ? report.Fail("Give -out the name of a folder, and leave out -dir.")
                : await work(report);
        }
        catch (Exception failure) when (IsExpected(failure))
        {
            return report.Fail(failure.Message);
        }
    }

    protected static bool IsExpected(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or FormatException or CryptographicException or JsonException;
}
