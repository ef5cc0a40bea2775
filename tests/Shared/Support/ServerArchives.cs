using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Support;

/// <summary>Archives of a server that has no HTTP API.</summary>
internal static class ServerArchives
{
    private static ArchiveJobs Jobs => new(TimeProvider.System, NullLogger.Instance);

    public static Task WriteArchiveAsync(this ServerRuntime server, StateRoot root, Stream output, CancellationToken cancellation) =>
        Jobs.WriteAsync(server, root, output, cancellation);

    public static Task RestoreArchiveAsync(this ServerRuntime server, Stream archive, string from, CancellationToken cancellation) =>
        Jobs.RestoreAsync(server, archive, new ImportOptions { FromDatacenter = from }, condition: null, cancellation);
}
