namespace RaftLog.ProfileConverter;

/// <summary>Identifies a method in a JIT dump.</summary>
/// <param name="FullName">The declaring type with its type arguments, a dot, and the method's name.</param>
/// <param name="Signature">The signature as text, which only keeps overloads apart.</param>
/// <param name="IlBytes">The length of the method's IL.</param>
internal sealed record MethodKey(string FullName, string Signature, int IlBytes);
