using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Background;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Proxies;

/// <summary>The last setup of each proxy, in private files of the data directory. They are a cache: a failure is only logged.</summary>
/// <param name="dataDirectory">Empty to keep nothing.</param>
/// <param name="log">Log.</param>
internal sealed class KeptSetups(string dataDirectory, ILogger log)
{
    private readonly string _directory = Path.Combine(dataDirectory, "proxies");

    /// <summary>Passes each setup to a user. A file that cannot be read or used is skipped.</summary>
    public async Task LoadAsync(Func<ProxySetup, Task> use)
    {
        foreach (string file in dataDirectory.Length > 0 && Directory.Exists(_directory) ? Directory.GetFiles(_directory, "*.json") : [])
        {
            try
            {
                await use(SetupJson.Read(File.ReadAllBytes(file))).ConfigureAwait(false);
            }
            catch (Exception damaged) when (damaged is not OutOfMemoryException)
            {
                FeedLog.NotKept(log, file, damaged.Message);
            }
        }
    }

    /// <summary>Replaces a setup, or deletes it for null. Instances come and go too often for a sync each time.</summary>
    public void Set(string id, byte[]? setup)
    {
        if (dataDirectory.Length == 0)
            return;
        string file = Path.Combine(_directory, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id))) + ".json");
        try
        {
            if (setup is not null)
                DurableFile.Replace(file, setup, isSynced: false);
            else if (File.Exists(file))
                File.Delete(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            FeedLog.NotKept(log, file, failure.Message);
            Duties.OfProcess.Report("proxy files", failure, DutyOutcome.Handled);
        }
    }
}
