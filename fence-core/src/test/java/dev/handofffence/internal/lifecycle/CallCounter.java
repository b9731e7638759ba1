package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.jobs.StoredFact;
import dev.handofffence.internal.ledger.Ledger;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Measures the work of the rules without a clock. It loads its own copy of the packages {@code
 * ledger}, {@code lifecycle} and {@code jobs}, in which every method and lambda counts its calls.
 */
public final class CallCounter extends ClassLoader {
  private static final Set<String> PACKAGES =
      Set.of(
          Ledger.class.getPackageName(),
          Transition.class.getPackageName(),
          StoredFact.class.getPackageName());
  private static final CallCounter LOADER = new CallCounter();

  private static long calls;

  private CallCounter() {
    super(CallCounter.class.getClassLoader());
  }

  /** Called at the start of every method of the copies. */
  public static void count() {
    calls++;
  }

  /** Plays a history on a {@link Scenario}, and returns the calls that one further step takes. */
  static synchronized long callsOf(String settings, String history, String step)
      throws ReflectiveOperationException {
    Class<?> scenario = LOADER.loadClass(Scenario.class.getName());
    var enqueue = scenario.getDeclaredConstructor(String.class);
    var then = scenario.getDeclaredMethod("then", String.class);
    enqueue.setAccessible(true);
    then.setAccessible(true);
    Object job = then.invoke(enqueue.newInstance(settings), history);
    calls = 0;
    then.invoke(job, step);
    return calls;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    String packageName = name.substring(0, Math.max(0, name.lastIndexOf('.')));
    if (!PACKAGES.contains(packageName) || name.equals(CallCounter.class.getName())) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded == null ? findClass(name) : loaded;
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try (InputStream original = getResourceAsStream(name.replace('.', '/') + ".class")) {
      ClassWriter copy = new ClassWriter(0);
      new ClassReader(original).accept(new CountingCalls(copy), 0);
      byte[] bytes = copy.toByteArray();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static final class CountingCalls extends ClassVisitor {
    CountingCalls(ClassVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] exceptions) {
      MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
      return new MethodVisitor(Opcodes.ASM9, next) {
        @Override
        public void visitCode() {
          super.visitCode();
          String counter = Type.getInternalName(CallCounter.class);
          super.visitMethodInsn(Opcodes.INVOKESTATIC, counter, "count", "()V", false);
        }
      };
    }
  }
}
