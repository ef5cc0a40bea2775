using System.Net;

namespace Praetor.Transport.Sockets;

/// <summary>Limits the number of open connections per source address. Thread-safe.</summary>
/// <param name="maxPerAddress">Initial limit; 0 means no limit.</param>
/// <param name="maxInAll">Limit for all addresses together.</param>
public sealed class AddressLimit(int maxPerAddress, int maxInAll = int.MaxValue)
{
    private readonly Dictionary<IPAddress, int> _open = [];
    private int _inAll;

    /// <summary>The limit; 0 means no limit. Lowering it closes no open connection.</summary>
    public int MaxPerAddress { get; set; } = maxPerAddress;

    /// <summary>Counts one more connection; call <see cref="Leave"/> when it ends. False, and counts nothing, at a limit.</summary>
    public bool TryEnter(IPAddress address)
    {
        lock (_open)
        {
            int open = _open.GetValueOrDefault(address);
            if (_inAll >= maxInAll || (MaxPerAddress is > 0 and int most && open >= most))
                return false;
            (_open[address], _inAll) = (open + 1, _inAll + 1);
            return true;
        }
    }

    /// <summary>Counts one connection less. An address without connections leaves the table.</summary>
    public void Leave(IPAddress address)
    {
        lock (_open)
        {
            _inAll -= _open.Remove(address, out int open) ? 1 : 0;
            if (open > 1)
                _open[address] = open - 1;
        }
    }
}
