using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Api.Move;

/// <summary>Where Praetor's servers listen while Consul has the usual port, and until the finish.</summary>
internal static class ExtraPort
{
    /// <summary>The distance from <c>ports.server</c>: 8305 beside 8300.</summary>
    public const int Offset = 5;

    /// <summary>Returns the extra address for a usual one.</summary>
    public static string Beside(string usual)
    {
        IPEndPoint address = Parse(usual);
        return new IPEndPoint(address.Address, address.Port + Offset).ToString();
    }

    /// <summary>Reads host:port as Consul's servers tell it.</summary>
    /// <exception cref="IOException">It is something else.</exception>
    public static IPEndPoint Parse(string address) =>
        address.LastIndexOf(':') is > 0 and int colon && GoAddress.TryParse(address[..colon].Trim('[', ']'), out IPAddress? host)
        && ushort.TryParse(address.AsSpan(colon + 1), provider: null, out ushort port) && port <= ushort.MaxValue - Offset
            ? new IPEndPoint(host, port)
            : throw new IOException($"Consul names {GoQuote.Quote(address)} as the address of a server");
}
