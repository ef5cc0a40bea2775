using System.Globalization;
using System.Text;

namespace Praetor.Api.Http.Connections;

/// <summary>The Date header of one second. Immutable.</summary>
internal sealed record HttpDate(long Second, byte[] Line)
{
    private static HttpDate s_last = new(-1, []);

    /// <summary>Returns the line for the present time.</summary>
    public static byte[] LineOf(TimeProvider time)
    {
        DateTimeOffset now = time.GetUtcNow();
        (HttpDate date, long second) = (s_last, now.UtcTicks / TimeSpan.TicksPerSecond);
        if (date.Second != second)
            s_last = date = new(second, Encoding.ASCII.GetBytes($"Date: {now.ToString("r", CultureInfo.InvariantCulture)}\r\n"));
        return date.Line;
    }
}
