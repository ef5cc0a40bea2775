using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Storage;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>login (cli 8.12).</summary>
internal sealed class LoginCommand : AclCommand
{
    /// <summary>The refusal of words that are no flags.</summary>
    public const string SurplusWords = "Should have no non-flag arguments.";

    private readonly StringFlag _method;
    private readonly StringFlag _sink;
    private readonly StringFlag _type;
    private readonly StringFlag _bearer;
    private readonly MapFlag _meta;
    private readonly AwsLoginFlags _aws = new();

    /// <summary>Declares the flags.</summary>
    public LoginCommand()
    {
        _method = Declare(new StringFlag("method", "Auth method to log in with."));
        _sink = Declare(new StringFlag("token-sink-file", "File that takes the secret id of the new token."));
        _bearer = Declare(new StringFlag("bearer-token-file", "File with the credentials that the auth method asks for, such as a JWT."));
        _meta = Declare(new MapFlag("meta", "Metadata key=value that is noted in the description of the token. May be given several times."));
        _type = Declare(new StringFlag("type", "Type of the auth method. It is not needed: the agent knows it."));
        DeclareAll(_aws.All);
    }

    /// <inheritdoc/>
    public override string Usage => "login [options]";

    /// <inheritdoc/>
    public override string Description => """
        Gets a token for an identity that an auth method vouches for, and writes its secret id to a file.

            $ consul login -method=pods -bearer-token-file=/var/run/secrets/kubernetes.io/serviceaccount/token -token-sink-file=/run/app/token

        "logout" destroys the token.
        """;

    /// <inheritdoc/>
    protected override bool SendsToken => false;

    /// <inheritdoc/>
    protected override bool ReadsArguments => true;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        if (call.Arguments.Count > 0)
            throw new CliFailure(SurplusWords);
        string method = Required(call, _method);
        string sink = Required(call, _sink);
        call.Line.NoEffect(true, ": the agent knows the type of the auth method", _type);
        call.Line.NoEffect(_aws.IsAsked(call.Flags), " with -aws-auto-bearer-token", _bearer);
        call.Line.NoEffect(!_aws.IsAsked(call.Flags), " without -aws-auto-bearer-token", _aws.Details);
        string bearer = _aws.IsAsked(call.Flags) ? await _aws.MakeTokenAsync(call).ConfigureAwait(false) : ReadBearer(Required(call, _bearer));
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("AuthMethod"u8, method);
            json.Member("BearerToken"u8, bearer);
            if (_meta.IsSet(call.Flags))
            {
                json.Name("Meta"u8);
                json.StringMap(_meta.Get(call.Flags));
            }
        });
        var token = await call.SendAsync(HttpMethod.Post, "/v1/acl/login", body, "Error logging in").ConfigureAwait(false);
        Write(call.Io.PathOf(sink), token.Text("SecretID"));
        return ExitCode.Success;
    }

    private static string Required(AclCall call, StringFlag flag) =>
        flag.Get(call.Flags) is { Length: > 0 } value ? value : throw new CliFailure($"Missing required '-{flag.Name}' flag");

    private static string ReadBearer(string path)
    {
        if (GoFile.TryReadText(path, out string text) is { } unreadable)
            throw new CliFailure(unreadable);
        return text.Trim() is { Length: > 0 } bearer ? bearer : throw new CliFailure($"No bearer token found in {path}");
    }

    /// <summary>Writes the secret for its owner alone, at once: a program that reads the file finds the old secret or the new one.</summary>
    private static void Write(string path, string secret)
    {
        string draft = path + ".new";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            // A draft that was left behind could be readable by others.
            File.Delete(draft);
            using (var file = new FileStream(draft, options))
            {
                file.Write(System.Text.Encoding.UTF8.GetBytes(secret));
                file.Flush();
                DurableFile.Sync(file.SafeFileHandle, draft);
            }

            DurableFile.Rename(draft, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"Error writing token to file sink: {GoFile.Explain(path, e)}");
        }
    }
}
