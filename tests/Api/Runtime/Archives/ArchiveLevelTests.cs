using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Archives;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Archives;

/// <summary>Archives with records that the release before cannot read.</summary>
public sealed class ArchiveLevelTests
{
    [Slow]
    [Fact]
    public async Task An_archive_is_restored_once_all_servers_can_read_it()
    {
        await using TestServer server = await TestServer.StartAsync();
        StateRoot root = server.Runtime.Root with { Acl = new AclTables { BootstrapIndex = 1 } };
        var archive = new MemoryStream();
        await server.Runtime.WriteArchiveAsync(root, archive, CancellationToken.None);

        ArchiveException refused = await Assert.ThrowsAsync<ArchiveException>(() => server.Runtime.RestoreArchiveAsync(archive, "", CancellationToken.None));
        Assert.Equal(FeatureLevel.Refusal(FeatureLevel.AccessControl, 0), refused.Message);
        Assert.Null(server.Runtime.Root.Staged);

        await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.AccessControl).Encode(), CancellationToken.None);
        await server.Runtime.RestoreArchiveAsync(archive, "", CancellationToken.None);
        Assert.Equal(1, server.Runtime.Root.Acl.BootstrapIndex);
    }
}
