using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>What acl auth-method create and update share (acl 5.5, 11).</summary>
internal abstract class AuthMethodWriteCommand : AclObjectCommand
{
    private readonly StringFlag _displayName;
    private readonly StringFlag _description;
    private readonly DurationFlag _maxTokenTtl;
    private readonly StringFlag _locality;
    private readonly StringFlag _nameFormat;
    private readonly StringFlag _config;
    private readonly (StringFlag Flag, string Key)[] _kubernetes;

    /// <summary>Declares the flags.</summary>
    protected AuthMethodWriteCommand()
    {
        NameFlag = Declare(new StringFlag("name", "Name of the auth method."));
        _displayName = Declare(new StringFlag("display-name", "Display name."));
        _description = Declare(new StringFlag("description", "What the auth method is for."));
        _maxTokenTtl = Declare(new DurationFlag("max-token-ttl", "How long its tokens are valid, such as 5m. The default is no limit."));
        _locality = Declare(new StringFlag("token-locality", "Where its tokens are valid: local or global. The default is local."));
        _nameFormat = Declare(new StringFlag("token-name-format", "Template for the names of its tokens, such as ${auth_method_name}."));
        _config = Declare(new StringFlag("config", "Configuration as JSON; @file reads it from a file, - from standard input."));
        _kubernetes =
        [
            (Declare(new StringFlag("kubernetes-host", "Address of the Kubernetes API, for the type kubernetes.")), "Host"),
            (Declare(new StringFlag("kubernetes-ca-cert", "PEM certificate of the Kubernetes API's CA; @file reads it from a file, - from "
                + "standard input.")), "CACert"),
            (Declare(new StringFlag("kubernetes-service-account-jwt", "Token of the service account that asks the Kubernetes API about logins.")), "ServiceAccountJWT"),
        ];
    }

    /// <summary>The flag -name.</summary>
    protected StringFlag NameFlag { get; }

    /// <summary>Sends the auth method and prints what the agent answers.</summary>
    /// <param name="call">The command.</param>
    /// <param name="path">Where to.</param>
    /// <param name="type">Its type.</param>
    /// <param name="current">What stays where no flag is given.</param>
    /// <param name="failure">What stands before the reason if it is refused.</param>
    protected async Task SendAsync(AclCall call, string path, string type, JsonElement current, string failure)
    {
        object? config = ReadConfig(call, type, current.Field("Config"));
        string Value(StringFlag flag, string field) => flag.IsSet(call.Flags) ? flag.Get(call.Flags) : current.Text(field);
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("Name"u8, NameFlag.Get(call.Flags));
            json.Member("Type"u8, type);
            json.MemberIfNotEmpty("DisplayName"u8, Value(_displayName, "DisplayName"));
            json.MemberIfNotEmpty("Description"u8, Value(_description, "Description"));
            json.MemberIfNotEmpty("MaxTokenTTL"u8, _maxTokenTtl.IsSet(call.Flags) ? GoDuration.Format(GoDuration.FromTimeSpan(_maxTokenTtl.Get(call.Flags))) : current.Text("MaxTokenTTL"));
            json.MemberIfNotEmpty("TokenLocality"u8, Value(_locality, "TokenLocality"));
            json.MemberIfNotEmpty("TokenNameFormat"u8, Value(_nameFormat, "TokenNameFormat"));
            json.Name("Config"u8);
            json.Any(config);
        });
        await PutAsync(call, AclKind.AuthMethod, path, body, failure).ConfigureAwait(false);
    }

    private object? ReadConfig(AclCall call, string type, JsonElement current)
    {
        if (_config.Get(call.Flags) is { Length: > 0 } text)
        {
            return Array.Exists(_kubernetes, each => each.Flag.IsSet(call.Flags))
                ? throw new CliFailure("Cannot use command line arguments with '-config' flags")
                : Parse(call, call.ReadText(text, "Error loading configuration file"));
        }

        object? config = current.ValueKind == JsonValueKind.Object ? Parse(call, current.GetRawText()) : null;
        foreach ((StringFlag flag, _) in _kubernetes)
            call.Line.NoEffect(type != "kubernetes", " unless the type is kubernetes", flag);
        if (type != "kubernetes")
            return config;
        var fields = config as SortedList<string, object?> ?? new SortedList<string, object?>(StringComparer.Ordinal);
        foreach (var (flag, key) in _kubernetes)
        {
            if (flag.Get(call.Flags) is { Length: > 0 } value)
                fields[key] = key == "CACert" ? call.ReadText(value, "Error loading the Kubernetes certificate") : value;
            else if (!fields.ContainsKey(key))
                throw new CliFailure($"Missing required '-{flag.Name}' flag", hasHelp: true);
        }

        return fields;
    }

    private static object? Parse(AclCall call, string json)
    {
        try
        {
            return TextArgument.OpenJson(json, call.Line).ReadAny();
        }
        catch (GoJsonException wrong)
        {
            throw new CliFailure($"Error parsing JSON configuration: {wrong.Message}");
        }
    }
}
