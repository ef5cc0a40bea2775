using Praetor.Api.Config.Sources;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Config;

public class FileStampsTests
{
    [Theory]
    [InlineData("port = 1", true)]
    [InlineData("port = 2", false)]
    public void Files_of_equal_date_and_length_differ_by_their_content(string later, bool isSame)
    {
        using var folder = new TemporaryDirectory();
        FileStamps After(string text)
        {
            string path = Path.Join(folder.Path, "a.hcl");
            File.WriteAllText(path, text);
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
            return FileStamps.Of([folder.Path]);
        }

        Assert.Equal(isSame, After("port = 1").Equals(After(later)));
    }
}
