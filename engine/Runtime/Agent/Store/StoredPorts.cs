using System.Globalization;

namespace Praetor.Runtime.Agent.Store;

/// <summary>A port that the agent has given out.</summary>
/// <param name="Id">ID of the check or service that has it.</param>
/// <param name="Port">The port; 0 if the stored text is no number.</param>
/// <param name="Use">Text that was stored with it.</param>
internal readonly record struct StoredPort(string Id, int Port, string Use);

/// <summary>Stores ports of one kind. Each is an expired check result.</summary>
/// <param name="files">The agent's files.</param>
/// <param name="prefix">Starts the check ID of each such result.</param>
internal sealed class StoredPorts(RegistrationFiles files, string prefix)
{
    /// <summary>Takes the ports out of the results of the last run.</summary>
    public List<StoredPort> TakeFrom(List<StoredCheckState> results)
    {
        List<StoredPort> ports = results.FindAll(IsPort).ConvertAll(Read);
        results.RemoveAll(IsPort);
        return ports;
    }

    public void Put(string id, int port, string use = "") =>
        files.PutResult(prefix + id, use, port.ToString(CultureInfo.InvariantCulture), DateTimeOffset.UnixEpoch);

    public void Remove(string id) => files.RemoveResult(prefix + id);

    private bool IsPort(StoredCheckState stored) => stored.CheckId.StartsWith(prefix, StringComparison.Ordinal);

    private StoredPort Read(StoredCheckState stored)
    {
        int port = int.TryParse(stored.Output, CultureInfo.InvariantCulture, out int number) ? number : 0;
        return new(stored.CheckId[prefix.Length..], port, stored.Status);
    }
}
