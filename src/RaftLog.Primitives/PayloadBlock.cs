namespace RaftLog.Primitives;

/// <summary>
/// A <see cref="Payload"/>'s location in a slab, with links to adjacent blocks. The pool's lock guards all fields
/// except the location.
/// </summary>
internal struct PayloadBlock
{
    public byte[] Slab;

    /// <summary>The block's offset in the slab.</summary>
    public int Start;

    public int Bytes;

    /// <summary>False for a standalone array that the garbage collector frees.</summary>
    public bool IsPooled;

    /// <summary>For a slice, the parent payload, to which the slice holds a reference; otherwise null.</summary>
    public Payload? Whole;

    /// <summary>True while the block is not rented.</summary>
    public bool IsFree;

    /// <summary>The previous block in the slab; null for the first.</summary>
    public Payload? Below;

    /// <summary>The next block in the slab; null for the last.</summary>
    public Payload? Above;

    /// <summary>The next item in the free list, or in the list of spare objects.</summary>
    public Payload? NextFree;

    /// <summary>The previous block in the free list.</summary>
    public Payload? PreviousFree;
}
