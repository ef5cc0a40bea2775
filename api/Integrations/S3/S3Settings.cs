using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.S3;

/// <summary>The block <c>aws_storage</c>, as texts by key. A class and no record: a record would show its secrets.</summary>
internal sealed class S3Settings(Dictionary<string, string> values)
{
    private const string DefaultPrefix = "consul-snapshot";

    /// <summary>The keys that say how a store is reached.</summary>
    public static S3Key[] AccessKeys =>
    [
        new("access_key_id", "Access key for S3. Default: AWS_ACCESS_KEY_ID, the profile, or the machine's role."),
        new("secret_access_key", "Its secret. Other users can see flags, so prefer AWS_SECRET_ACCESS_KEY."),
        new("session_token", "Goes with a temporary access key."),
        new("role_arn", "Role to assume for S3."),
        new("role_session_name", "Name of that role's session."),
        new("web_identity_token_file", "File with an OpenID Connect token by which the role is assumed."),
        new("sts_endpoint", "Address of STS, where roles are assumed."),
        new("s3_region", "Region of the bucket. Default: AWS_REGION, or the profile's."),
        new("s3_endpoint", "Address of a store like S3. Default: AWS_S3_ENDPOINT or AWS_ENDPOINT_URL."),
        new("s3_force_path_style", "Names the bucket in the path, not in the host. Default: true with an endpoint.", IsSwitch: true),
    ];

    /// <summary>All keys.</summary>
    public static S3Key[] Keys =>
    [
        .. AccessKeys,
        new("iam_endpoint", "Has no effect, and warns."),
        new("s3_bucket", "Bucket that takes the snapshots, in place of -local-path."),
        new("s3_key_prefix", "Folder in the bucket. Default consul-snapshot."),
        new("s3_static_snapshot_name", "One key that each snapshot replaces, for a bucket with versioning."),
        new("s3_server_side_encryption", "Has the store encrypt snapshots with its own keys.", IsSwitch: true),
        new("s3_enable_kms", "Has the store encrypt snapshots with a key of KMS.", IsSwitch: true),
        new("s3_kms_key", "That key. Default: the account's key for S3."),
    ];

    public string Bucket => this["s3_bucket"];

    /// <summary>The static name, or else the prefix with a slash at its end.</summary>
    public string Key => Texts.FirstOf(
        this["s3_static_snapshot_name"].Trim('/'),
        (Texts.FirstOf(this["s3_key_prefix"], DefaultPrefix).Trim('/') + "/").TrimStart('/'));

    /// <summary>The keys that differ from their defaults.</summary>
    public List<string> Changed => [.. values.Keys.Where(key => Has(key) && (key != "s3_key_prefix" || this[key] != DefaultPrefix))];

    /// <summary>Why no request may be sent; else null. A misspelled endpoint must not send the cluster's secrets to AWS.</summary>
    public string? Fault
    {
        get
        {
            foreach (string name in values.Keys)
            {
                if (Array.Find(Keys, key => key.Name == name) is not { } known)
                    return $"there is no key {name}";
                if (known.IsSwitch && this[name] is not ("" or "true" or "false"))
                    return $"{name} must be true or false";
                if (this[name].AsSpan().ContainsAnyInRange('\0', '\x1f'))
                    return $"{name} must be a string of one line";
            }

            bool isName = Bucket.Length > 0 && char.IsAsciiLetterOrDigit(Bucket[0]) && Uri.EscapeDataString(Bucket) == Bucket;
            return !isName ? "s3_bucket must be only the name of a bucket"
                : Has("s3_enable_kms") && Has("s3_server_side_encryption") ? "set s3_enable_kms or s3_server_side_encryption, not both"
                : Needs("access_key_id", "secret_access_key") ?? Needs("secret_access_key", "access_key_id")
                    ?? Needs("session_token", "access_key_id") ?? Needs("s3_kms_key", "s3_enable_kms");
        }
    }

    /// <summary>A value; empty if it is not set.</summary>
    public string this[string key] => values.GetValueOrDefault(key, "");

    /// <summary>True if a key is set, and not to false.</summary>
    public bool Has(string key) => this[key] is not ("" or "false");

    private string? Needs(string key, string other) => Has(key) && !Has(other) ? $"{key} needs {other}" : null;
}

/// <summary>A key of <c>aws_storage</c>, with the help of its flag.</summary>
internal sealed record S3Key(string Name, string Help, bool IsSwitch = false);
