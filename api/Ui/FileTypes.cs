using Microsoft.AspNetCore.StaticFiles;
using Praetor.Api.Http;

namespace Praetor.Api.Ui;

/// <summary>Content types of the files of a web UI.</summary>
internal static class FileTypes
{
    private static readonly FileExtensionContentTypeProvider s_types = new();

    /// <summary>The type of a file by its name.</summary>
    public static string Of(string name) => !s_types.TryGetContentType(name, out string? type) ? ContentTypes.Octets
        : type.StartsWith("text/", StringComparison.Ordinal) ? type + "; charset=utf-8"
        : type;
}
