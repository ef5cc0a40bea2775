using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>A command that prints objects of access control, for people or as JSON (acl 11).</summary>
internal abstract class AclObjectCommand : AclCommand
{
    private const string Json = "json";
    private const string JsonIndent = "    ";
    private const int MaxUpdateAttempts = 50;

    private static readonly TimeSpan s_pauseStep = TimeSpan.FromMilliseconds(20);

    private readonly StringFlag _format;
    private readonly BoolFlag? _meta;

    /// <summary>Declares the flags about the output.</summary>
    protected AclObjectCommand(ClientFlagGroups groups = ClientFlagGroups.Server | ClientFlagGroups.Namespace, bool hasMeta = true) : base(groups)
    {
        _format = Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty"));
        if (hasMeta)
            _meta = Declare(new BoolFlag("meta", "Prints hash and indexes, too. The default value is false."));
    }

    /// <summary>Prints what the command is about.</summary>
    protected abstract Task ShowAsync(AclCall call);

    /// <summary>The refusal of a format that is not known.</summary>
    protected virtual string UnknownFormat(string format) => $"Unknown format: {format}";

    /// <inheritdoc/>
    protected sealed override async Task<int> RunAsync(AclCall call)
    {
        // First of all: a command that is refused must not have changed anything.
        if (_format.Get(call.Flags) is not ("pretty" or Json) and var unknown)
            throw new CliFailure(UnknownFormat(unknown));
        // An update that another write has overtaken begins again with the newer object, so that both changes are kept.
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await ShowAsync(call).ConfigureAwait(false);
                return ExitCode.Success;
            }
            catch (OutdatedUpdateException outdated)
            {
                if (attempt == MaxUpdateAttempts)
                    throw new CliFailure(outdated.Message);
            }

            // The pause lets a stale read catch up, and parts commands that began together.
            await call.Io.Time.Delay(s_pauseStep * attempt * Random.Shared.NextDouble(), call.Cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Sends an object, and prints what the agent answers.</summary>
    protected async Task PutAsync(AclCall call, AclKind kind, string path, byte[]? body, string failure) =>
        Show(call, kind, await call.SendAsync(HttpMethod.Put, path, body, failure).ConfigureAwait(false));

    /// <summary>Prints one object.</summary>
    protected void Show(AclCall call, AclKind kind, JsonElement item) => Show(call, page => kind.Print(page, item, isEntry: false), json =>
    {
        json.BeginObject();
        kind.Write(json, item, isEntry: false);
        json.EndObject();
    });

    /// <summary>Prints a list of objects.</summary>
    protected void ShowList(AclCall call, AclKind kind, JsonElement list) => Show(call, page =>
    {
        foreach (var item in list.Elements())
            kind.Print(page, item, isEntry: true);
    }, json => json.ObjectList(list.Elements(), item => kind.Write(json, item, isEntry: true)));

    /// <summary>Prints in the format that was asked for; nothing for an empty text.</summary>
    protected void Show(AclCall call, Action<AclPage> print, Action<GoJsonWriter> write)
    {
        var page = new AclPage(_meta?.Get(call.Flags) == true);
        if (_format.Get(call.Flags) == Json)
        {
            call.Io.Out.WriteExactLine(IndentedJson.Format(CompactJson.Of(write), JsonIndent));
            return;
        }

        print(page);
        if (!page.IsEmpty)
            call.Io.Out.WriteLine(page.ToString());
    }
}
