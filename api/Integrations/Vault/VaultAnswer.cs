using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Client;
using Praetor.Runtime;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>An answer of Vault: JSON, or PEM.</summary>
internal sealed partial class VaultAnswer(int status, byte[] body)
{
    private const int MaxErrorChars = 300;

    private readonly JsonElement? _json = JsonObjects.Parse(body);

    /// <summary>The HTTP status.</summary>
    public int Status => status;

    /// <summary>The body as text.</summary>
    public string Body => Encoding.UTF8.GetString(body);

    /// <summary>A text in an object of the answer; empty if it is missing.</summary>
    public string Text(string part, string name) => _json.Member(part).Member(name).Text();

    /// <summary>A number in an object of the answer; 0 if it is missing.</summary>
    public long Number(string part, string name) =>
        _json.Member(part).Member(name) is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out long value) ? value : 0;

    /// <summary>True if an object of the answer has this flag set.</summary>
    public bool Flag(string part, string name) => _json.Member(part).Member(name) is { ValueKind: JsonValueKind.True };

    /// <summary>The names of the members of an object that have a text, such as issuers with a key.</summary>
    public List<string> NamesWithText(string part, string name) =>
        [.. (_json.Member(part).Member(name)?.Members() ?? [])
            .Where(static each => TextOf(each.Value) != "").Select(static each => each.Name)];

    /// <summary>Returns a successful answer itself, and null if the path does not exist.</summary>
    /// <param name="path">Path of the request.</param>
    /// <param name="secrets">What the request contained. Vault repeats some values in its errors.</param>
    /// <exception cref="AuthorityRefusedException">Vault has refused the request. The text is one line.</exception>
    public VaultAnswer? Checked(string path, IEnumerable<string> secrets)
    {
        if (status is >= 200 and < 300)
            return this;
        if (status == 404)
            return null;
        string text = Errors();
        foreach (string secret in secrets.Where(static secret => secret.Length > 0))
            text = text.Replace(secret, "<hidden>", StringComparison.Ordinal);
        text = Spaces().Replace(ListHead().Replace(text, "").Replace("\n\t* ", "; ", StringComparison.Ordinal), " ").Trim();
        text = text.Length == 0 ? string.Create(CultureInfo.InvariantCulture, $"status {status}") : text;
        throw new AuthorityRefusedException($"Vault refuses {path}: {text[..Math.Min(text.Length, MaxErrorChars)]}");
    }

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private string Errors() => string.Join("; ", (_json.Member("errors")?.Elements() ?? []).Select(static each => TextOf(each).Trim()));

    /// <summary>Vault lists several reasons on lines of their own, below this head.</summary>
    [GeneratedRegex(@"[0-9]+ errors? occurred:\n\t\* ")]
    private static partial Regex ListHead();

    [GeneratedRegex(@"[\s\p{Cc}]+")]
    private static partial Regex Spaces();
}
