namespace Praetor.Core.Codec;

/// <summary>
/// A field that is stored apart from the other fields of its record, so that releases without it can still read the record.
/// A mapping that returns an array of these lists the fields with a <see cref="FieldAttribute.Level"/>.
/// </summary>
/// <param name="Position">Its number, which never changes.</param>
/// <param name="Level">The feature level that a value needs.</param>
/// <param name="Key">Its name in a configuration file.</param>
/// <param name="Type">The type of its property.</param>
/// <param name="IsSet">Tells whether a record has a value for it.</param>
/// <param name="Write">Writes the value of a record.</param>
/// <param name="Read">Returns a copy of a record with the value that was written.</param>
public sealed record AddedField<T>(
    int Position, int Level, string Key, Type Type, Func<T, bool> IsSet, FieldWriter.WriteValue<T> Write, AddedField<T>.Reader Read)
{
    /// <summary>Reads a value into a copy of a record.</summary>
    public delegate T Reader(ref FieldReader from, T record);
}
