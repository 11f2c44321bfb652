namespace RaftLog.Client;

/// <summary>
/// A serializer or deserializer that can check its type for members that it would lose. The client logs the problems
/// when it creates a producer, consumer or reader, and the health check of a hosted application reports them.
/// </summary>
public interface ICheckedSerde
{
    /// <summary>Returns the problems of one direction.</summary>
    /// <param name="isWriting">True for a producer; false for a consumer or reader.</param>
    /// <exception cref="ArgumentException">The serde must not be used in this direction.</exception>
    IReadOnlyList<SerdeProblem> FindProblems(bool isWriting);
}
