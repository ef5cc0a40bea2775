namespace Praetor.Core.Mesh;

/// <summary>A list that is compared item by item.</summary>
internal sealed record Sequence<T>(T[] Items) where T : class
{
    public bool Equals(Sequence<T>? other) => ReferenceEquals(this, other) || (other is not null && Items.SequenceEqual(other.Items));

    public override int GetHashCode() => Items.Length;
}
