using System.Text;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>The request that gets a token from one of Vault's auth methods.</summary>
/// <param name="path">Path below <c>/v1/</c>.</param>
/// <param name="members">Members of the body. Secret.</param>
internal sealed class VaultLoginRequest(string path, SortedList<string, object?> members)
{
    private const string ServiceAccountToken = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    /// <summary>Path below <c>/v1/</c>.</summary>
    public string Path => path;

    /// <summary>The values that no error may repeat.</summary>
    public IEnumerable<string> Secrets => members.Keys.Except(["role", "name", "username"]).Select(key => members[key]).OfType<string>();

    /// <summary>Writes the members of the body.</summary>
    public void Write(GoJsonWriter json)
    {
        foreach ((string name, object? value) in members)
        {
            json.Name(name);
            json.Any(value);
        }
    }

    /// <summary>The files that a login sends, by the member of the body that gets their text.</summary>
    public static Dictionary<string, string> FilesOf(VaultAccess access)
    {
        var given = new LoginParameters(access);
        var files = new Dictionary<string, string>();
        void Add(string member, string path)
        {
            if (given[member].Length == 0 && path.Length > 0)
                files[member] = path;
        }

        switch (access.LoginType)
        {
            case "approle":
                Add("role_id", given["role_id_file_path"]);
                Add("secret_id", given["secret_id_file_path"]);
                break;
            case "kubernetes":
                Add("jwt", Texts.FirstOf(given["token_path"], ServiceAccountToken));
                break;
            case "jwt":
                Add("jwt", given["path"]);
                break;
        }

        return files;
    }

    /// <summary>Collects what the auth method needs, also from its files, which other programs renew.</summary>
    /// <exception cref="AuthorityRefusedException">Something is missing.</exception>
    public static async Task<VaultLoginRequest> OfAsync(
        VaultAccess access, VaultPermissions files, CloudClient cloud, CancellationToken cancellation)
    {
        var given = new LoginParameters(access);
        Dictionary<string, string> paths = FilesOf(access);
        string Value(string member) => paths.TryGetValue(member, out string? file) ? files.Read(file).Trim() : given[member];
        string Need(string member, string file) => paths.ContainsKey(member) || given[member].Length > 0 ? Value(member) : given.Need(file);

        SortedList<string, object?> members = access.LoginType switch
        {
            "approle" => LoginParameters.Members(("role_id", Need("role_id", "role_id_file_path")), ("secret_id", Value("secret_id"))),
            "kubernetes" => LoginParameters.Members(("role", given.Need("role")), ("jwt", Value("jwt"))),
            "jwt" => LoginParameters.Members(("role", given["role"]), ("jwt", Need("jwt", "path"))),
            "userpass" or "ldap" or "okta" or "radius" or "oci" or "cert" or "cf" or "github" or "kerberos" => given.All,
            "aws" or "azure" or "gcp" => await new CloudLogins(access, cloud).MembersAsync(cancellation).ConfigureAwait(false),
            "alicloud" => given["identity_request_url"].Length > 0 ? given.All
                : throw new AuthorityRefusedException("auth method \"alicloud\" is supported only with a signed identity_request_url"),
            "token" => throw new AuthorityRefusedException("auth method \"token\" is not supported: set Token instead of AuthMethod"),
            _ => throw new AuthorityRefusedException($"auth method {GoQuote.Quote(access.LoginType)} is not supported"),
        };
        string suffix = access.LoginType switch
        {
            "userpass" or "ldap" or "okta" or "radius" => $"/{Uri.EscapeDataString(given.Need("username"))}",
            "oci" => $"/{Uri.EscapeDataString(given.Need("role"))}",
            _ => "",
        };
        string mount = Texts.FirstOf(access.LoginMount.Trim('/'), access.LoginType);
        return new VaultLoginRequest($"auth/{mount}/login{suffix}", members);
    }
}

/// <summary><c>AuthMethod.Params</c> of the settings. Secret.</summary>
internal sealed class LoginParameters(VaultAccess access)
{
    /// <summary>All of them, as they were written.</summary>
    public SortedList<string, object?> All { get; } = Read(access.LoginParameters);

    /// <summary>A text; empty if it is missing.</summary>
    public string this[string name] => All.GetValueOrDefault(name) as string ?? "";

    /// <summary>A text that must be there.</summary>
    /// <exception cref="AuthorityRefusedException">It is missing.</exception>
    public string Need(string name) =>
        this[name] is { Length: > 0 } value ? value : throw new AuthorityRefusedException($"AuthMethod.Params has no {name}");

    /// <summary>The members of a login, without the empty ones.</summary>
    public static SortedList<string, object?> Members(params ReadOnlySpan<(string Name, string Value)> texts)
    {
        var members = new SortedList<string, object?>(StringComparer.Ordinal);
        foreach ((string name, string value) in texts)
        {
            if (value.Length > 0)
                members[name] = value;
        }

        return members;
    }

    /// <summary>The members of an object in JSON; none for an empty text.</summary>
    public static SortedList<string, object?> Read(string json)
    {
        var reader = new GoJsonReader(Encoding.UTF8.GetBytes(Texts.FirstOf(json, "{}")));
        return reader.ReadAny() as SortedList<string, object?> ?? [];
    }
}
