namespace Praetor.Core.Doctor;

/// <summary>Damage that a server has found on its disk, and has survived. Wire format: existing values never change.</summary>
[Flags]
public enum DiskDamage : byte
{
    /// <summary>The disk has kept everything.</summary>
    None = 0,

    /// <summary>Log entries or the vote were gone. No acknowledged write depended on them.</summary>
    LostData = 1,

    /// <summary>The only voter has dropped its last write, of which there may be no copy.</summary>
    DroppedWrite = 2,

    /// <summary>A snapshot could not be read.</summary>
    Snapshot = 4,
}
