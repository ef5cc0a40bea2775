using System.Collections.Concurrent;
using System.Reflection;
using Praetor.Core;
using Praetor.Core.Memory;

namespace Praetor.Tests.Support;

/// <summary>The memory of all objects that one object refers to. Unlike the size of the heap, it does not depend on other tests.</summary>
internal static class ReachableBytes
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Func<object, object> s_clone =
        typeof(object).GetMethod(nameof(MemberwiseClone), Own)!.CreateDelegate<Func<object, object>>();

    private static readonly ConcurrentDictionary<Type, object?[]> s_constants = new();

    /// <summary>Leaves out what all tests of the process share, because the others fill its caches meanwhile.</summary>
    public static long Of(object root)
    {
        long bytes = 0;
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root, MemoryLedger.OfProcess.Reads };
        var open = new Stack<object>([root]);
        while (open.TryPop(out object? next))
        {
            bytes += SizeOf(next);
            foreach (object target in TargetsOf(next).Where(target => seen.Add(target) && !IsConstant(target)))
                open.Push(target);
        }

        return bytes;
    }

    /// <summary>True for an object that its own type keeps for everyone, such as the empty state and each of its tables.</summary>
    private static bool IsConstant(object value) =>
        s_constants.GetOrAdd(value.GetType(), ConstantsOf).Contains(value, ReferenceEqualityComparer.Instance);

    private static object?[] ConstantsOf(Type type) =>
    [
        .. type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(field => field.IsInitOnly && field.FieldType == type)
            .Select(static field => field.GetValue(null)),
    ];

    /// <summary>
    /// The runtime tells the size of an object only as the cost of a copy. That of a weak reference would free its handle.
    /// </summary>
    private static long SizeOf(object value) => value.GetType().Name.StartsWith(nameof(WeakReference), StringComparison.Ordinal) ? 24
        : AllocatedBytes.InSteadyState(() => GC.KeepAlive(value is string text ? new string(text.AsSpan()) : s_clone(value)));

    /// <summary>The objects that a value refers to directly, or through structs in it.</summary>
    private static IEnumerable<object> TargetsOf(object value) => SlotsOf(value).SelectMany(static slot => slot switch
    {
        { Value: null or Delegate or MemberInfo or Pointer } or { Type.IsPrimitive: true } => [],
        { Type.IsValueType: true } => TargetsOf(slot.Value),
        _ => [slot.Value],
    });

    private static IEnumerable<(Type Type, object? Value)> SlotsOf(object value)
    {
        if (value is Array array && array.GetType().GetElementType() is { IsPrimitive: false } element)
        {
            foreach (object? item in array)
                yield return (element, item);
        }

        for (Type? type = value.GetType(); type is not null; type = type.BaseType)
        {
            foreach (FieldInfo field in type.GetFields(Own))
                yield return (field.FieldType, field.GetValue(value));
        }
    }
}
