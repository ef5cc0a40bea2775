using System.Reflection;

namespace Praetor.Core;

/// <summary>
/// Puts off reading the system's CAs until a chain needs them. On Linux the runtime parses all of them before it builds any chain, also one
/// with listed CAs, and again every five minutes. That takes five times as long as the start of an agent. It has no switch for this, so its
/// cache gets an empty entry. A runtime without that cache reads them as usual. Thread-safe.
/// </summary>
internal static class SystemAuthorities
{
    private const string Crypto = "System.Security.Cryptography";
    private const string Stack = $"Microsoft.Win32.SafeHandles.SafeX509StackHandle, {Crypto}";

    private static readonly Lock s_gate = new();
    private static FieldInfo? s_emptied;
    private static bool s_isDecided;
    private static bool s_isAllowed;

    /// <summary>Call it before a chain is built. It has no effect once the CAs are allowed.</summary>
    public static void Defer()
    {
        lock (s_gate)
        {
            if (!s_isDecided)
                s_emptied = Empty();
            s_isDecided = true;
        }
    }

    /// <summary>Lets the runtime read the CAs for the next chain. True if an earlier chain may have lacked them.</summary>
    public static bool Allow()
    {
        lock (s_gate)
        {
            if (!s_isAllowed)
                s_emptied?.SetValue(null, null);
            s_isAllowed = s_isDecided = true;
            return s_emptied is not null;
        }
    }

    /// <summary>All names are constants, so that the native compiler keeps what they name.</summary>
    private static FieldInfo? Empty()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        FieldInfo? cache = Type.GetType($"{Crypto}.X509Certificates.OpenSslCachedSystemStoreProvider, {Crypto}")
            ?.GetField("s_nativeCollections", BindingFlags.NonPublic | BindingFlags.Static);
        ConstructorInfo? stack = Type.GetType(Stack)?.GetConstructor(Type.EmptyTypes);
        ConstructorInfo[]? pairs = Type.GetType($"System.Tuple`2[[{Stack}],[{Stack}]], System.Private.CoreLib")?.GetConstructors();
        if (cache is null || stack is null || pairs is not [var pair] || pair.DeclaringType != cache.FieldType
            || cache.GetValue(null) is not null)
            return null;
        cache.SetValue(null, pair.Invoke([stack.Invoke(null), stack.Invoke(null)]));
        return cache;
    }
}
