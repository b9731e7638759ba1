/** The first output of the quickstart. Maven itself prints nothing when it runs with -q. */
class Announcement {
  public static void main(String[] args) {
    System.out.println("Building the demo. The first run also downloads its dependencies ...");
  }
}
