using System.Collections.Concurrent;
using System.Net;

namespace Praetor.Transport.Sockets;

/// <summary>Limits the number of open connections per source address. Thread-safe.</summary>
/// <param name="maxPerAddress">Initial limit; 0 means no limit.</param>
public sealed class AddressLimit(int maxPerAddress)
{
    private readonly ConcurrentDictionary<IPAddress, int> _open = new();
    private volatile int _maxPerAddress = maxPerAddress;

    /// <summary>The limit; 0 means no limit. Lowering it closes no open connection.</summary>
    public int MaxPerAddress
    {
        set => _maxPerAddress = value;
    }

    /// <summary>
    /// Counts one more connection; call <see cref="Leave"/> when it ends. False, and counts nothing, if the address has reached its limit.
    /// </summary>
    public bool TryEnter(IPAddress address)
    {
        int open = _open.AddOrUpdate(address, 1, static (_, count) => count + 1);
        if (_maxPerAddress <= 0 || open <= _maxPerAddress)
            return true;
        Leave(address);
        return false;
    }

    /// <summary>Counts one connection less. An address without connections leaves the table.</summary>
    public void Leave(IPAddress address)
    {
        while (_open.TryGetValue(address, out int count))
        {
            bool left = count == 1
                ? _open.TryRemove(KeyValuePair.Create(address, count))
                : _open.TryUpdate(address, count - 1, count);
            if (left)
                return;
        }
    }
}
