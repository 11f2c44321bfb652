namespace RaftLog.Primitives;

/// <summary>
/// The storage id of a group's witness (ADR 0012). It differs from the group id, because the broker may still have
/// files of a full replica.
/// </summary>
public static class WitnessGroupId
{
    // Extension members, because code that walks properties by reflection would recurse forever on a real property of
    // the same type.
    extension(RaftGroupId group)
    {
        /// <summary>
        /// The witness's id, which has a negative partition number, unlike any real partition. Applying this twice
        /// returns the original id.
        /// </summary>
        public RaftGroupId ForWitness => group with { Partition = ~group.Partition };

        /// <summary>True for the id that a witness is stored under.</summary>
        public bool IsForWitness => group.Partition < 0;
    }
}
