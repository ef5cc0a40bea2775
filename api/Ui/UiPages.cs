using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;

namespace Praetor.Api.Ui;

/// <summary>
/// Serves the web UI below its content path (ui 1.4): its files, and for each other path the index document, because the UI has its own routes. Thread-safe.
/// </summary>
internal sealed class UiPages(IUiFiles files, UiFacts facts, IReadOnlyList<string> providerFiles)
{
    private const string Index = "index.html";
    private const string Assets = "assets/";
    private const string Providers = Assets + "compiled-metrics-providers.js";
    private const int MaxDepth = 64;
    private const int TagBytes = 8;

    /// <summary>Nothing is loaded from elsewhere, and text never becomes markup or a script (ui 1.6). Providers of metrics may ask where the operator allows it.</summary>
    private readonly string _policy =
        $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src {string.Join(' ', facts.MetricsOrigins.Prepend("'self'"))}; worker-src 'self'; base-uri 'self'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'; trusted-types praetor";

    /// <summary>Adds the route.</summary>
    public void Map(RouteTable routes) => routes.Map("GET,HEAD", facts.ContentPath, AnswerAsync, RouteRules.Public);

    /// <summary>Sends a file whose address has no version.</summary>
    public async ValueTask SendFileAsync(ApiRequest request, string name)
    {
        if (name != Index && await files.FindAsync(name, request.Aborted).ConfigureAwait(false) is { } file)
            await SendAsync(request, name, file, "no-cache").ConfigureAwait(false);
        else
            await request.RespondTextAsync(404, "404 page not found").ConfigureAwait(false);
    }

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        string name = request.Tail;
        if (name == Providers)
        {
            await SendProvidersAsync(request).ConfigureAwait(false);
            return;
        }

        if (files.Build.Length == 0)
        {
            // The files of a directory have no version in their addresses.
            if (name != Index && await files.FindAsync(name, request.Aborted).ConfigureAwait(false) is { } file)
                await SendAsync(request, name, file, "no-cache").ConfigureAwait(false);
            else
                await SendIndexAsync(request).ConfigureAwait(false);
            return;
        }

        string current = $"{Assets}{files.Build}/";
        if (!name.StartsWith(Assets, StringComparison.Ordinal))
            await SendIndexAsync(request).ConfigureAwait(false);
        else if (name.StartsWith(current, StringComparison.Ordinal) && await files.FindAsync(name[current.Length..], request.Aborted).ConfigureAwait(false) is { } file)
            await SendAsync(request, name, file, "public, max-age=31536000, immutable").ConfigureAwait(false);
        else
            await request.RespondTextAsync(404, "404 page not found").ConfigureAwait(false);
    }

    private ValueTask SendAsync(ApiRequest request, string name, UiFile file, string caching)
    {
        SetHeaders(request, caching);
        return file.IsCompressed && request.AcceptsGzip
            ? request.SendCompressedAsync(200, FileTypes.Of(name), file.Content)
            : request.SendAsync(200, FileTypes.Of(name), file.Unpack());
    }

    /// <summary>The operator's scripts that register providers of metrics, one after the other (ui 1.4).</summary>
    private async ValueTask SendProvidersAsync(ApiRequest request)
    {
        var scripts = new StringBuilder();
        foreach (string path in providerFiles)
        {
            try
            {
                scripts.Append(await File.ReadAllTextAsync(path, request.Aborted).ConfigureAwait(false)).Append("\n;\n");
            }
            catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
            {
                scripts.Append("console.warn('a file of ui_config.metrics_provider_files cannot be read');\n");
            }
        }

        SetHeaders(request, "no-cache");
        await request.SendAsync(200, FileTypes.Of(Providers), Encoding.UTF8.GetBytes(scripts.ToString())).ConfigureAwait(false);
    }

    private async ValueTask SendIndexAsync(ApiRequest request)
    {
        if (await files.FindAsync(Index, request.Aborted).ConfigureAwait(false) is not { } index)
        {
            await request.RespondTextAsync(404, "404 page not found").ConfigureAwait(false);
            return;
        }

        SetHeaders(request, "no-cache");
        string text = Encoding.UTF8.GetString(index.Unpack())
            .Replace("{{base}}", BaseOf(request.EncodedPath[facts.ContentPath.Length..]), StringComparison.Ordinal)
            .Replace("{{assets}}", files.Build.Length > 0 ? $"{Assets}{files.Build}/" : "", StringComparison.Ordinal)
            .Replace("{{facts}}", facts.ToJson(), StringComparison.Ordinal);
        byte[] document = Encoding.UTF8.GetBytes(text);
        string tag = $"\"{Convert.ToHexStringLower(SHA256.HashData(document), 0, TagBytes)}\"";
        // Weak, because the document is sent with or without compression.
        request.SetHeader("ETag", $"W/{tag}");
        if (request.Header("If-None-Match").Contains(tag, StringComparison.Ordinal))
            await request.RespondStatusAsync(304).ConfigureAwait(false);
        else
            await request.SendAsync(200, ContentTypes.Html, document).ConfigureAwait(false);
    }

    /// <summary>
    /// The way from a page back to the content path. It is relative, so the UI works behind a proxy that adds a prefix, without any setting. A longer path is no page of ours.
    /// </summary>
    private static string BaseOf(ReadOnlySpan<char> path)
    {
        int depth = Math.Min(path.Count('/'), MaxDepth);
        return depth == 0 ? "./" : string.Concat(Enumerable.Repeat("../", depth));
    }

    private void SetHeaders(ApiRequest request, string caching)
    {
        Set("Cache-Control", caching);
        Set("Content-Security-Policy", _policy);
        Set("X-Content-Type-Options", "nosniff");
        Set("Referrer-Policy", "no-referrer");

        // http_config.response_headers replace them.
        void Set(string name, string value)
        {
            if (!request.Options.ResponseHeaders.ContainsKey(name))
                request.SetHeader(name, value);
        }
    }
}
